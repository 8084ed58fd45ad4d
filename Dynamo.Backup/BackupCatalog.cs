using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup;

/// <summary>The backups in a target.</summary>
public sealed class BackupCatalog(IBackupTarget target)
{
    internal const string Parts = TargetLayout.Parts;
    internal const string Manifests = TargetLayout.Manifests;
    private const string Ending = ".json";

    /// <summary>The names of all backups, oldest first.</summary>
    public async Task<IReadOnlyList<string>> NamesAsync(CancellationToken cancellation) =>
    [
        .. (await target.ListAsync(Manifests, cancellation))
            .Where(file => TargetLayout.ManifestFile.IsMatch(file.Key))
            .Select(file => (Name: file.Key[..^Ending.Length], Written: file.Value))
            .OrderBy(file => file.Name[..^Manifest.HashDigits], StringComparer.Ordinal)
            .ThenBy(file => file.Written)
            .Select(file => file.Name),
    ];

    /// <exception cref="BackupException">It is damaged, of a newer program, or not there.</exception>
    public async Task<Manifest> ReadAsync(string name, CancellationToken cancellation)
    {
        await using var file = await target.OpenAsync(Manifests, name + Ending, cancellation);
        using var content = new MemoryStream();
        await file.CopyToAsync(content, cancellation);
        return Manifest.Read(name, content.ToArray());
    }

    /// <summary>Reads all parts of a backup.</summary>
    /// <returns>Those that are missing or damaged, with the reason.</returns>
    public async Task<IReadOnlyList<(ManifestPart Part, string Reason)>> CheckAsync(Manifest backup, IProgress<BackupProgress>? progress, CancellationToken cancellation)
    {
        var (bad, done) = (new List<(ManifestPart, string)>(), 0L);
        var files = await target.ListAsync(Parts, cancellation);
        foreach (var part in backup.Parts.DistinctBy(p => p.Hash))
        {
            if (await WhyNotAsync(part, files, cancellation) is { } reason) bad.Add((part, reason));
            done += part.Bytes;
            progress?.Report(new BackupProgress("checking the backup", (double)done / backup.Bytes, done));
        }
        return bad;
    }

    /// <returns>The backup's name.</returns>
    /// <exception cref="BackupException">Somebody has removed some of its parts meanwhile.</exception>
    internal async Task<string> WriteAsync(Manifest backup, CancellationToken cancellation)
    {
        var there = await target.ListAsync(Parts, cancellation);
        if (backup.Parts.Count(p => !there.ContainsKey(p.Hash)) is > 0 and var gone)
            throw new BackupException($"{gone} parts were removed from the target during the backup: run it again");
        var (name, content) = backup.Write();
        await target.WriteAsync(Manifests, name + Ending, content, cancellation);
        return name;
    }

    internal Task RemoveAsync(string name, CancellationToken cancellation) => target.RemoveAsync(Manifests, name + Ending, cancellation);

    private async Task<string?> WhyNotAsync(ManifestPart part, IReadOnlyDictionary<string, DateTimeOffset> files, CancellationToken cancellation)
    {
        if (!files.ContainsKey(part.Hash)) return "it is missing";
        await using var file = await target.OpenAsync(Parts, part.Hash, cancellation);
        return await PartReader.WhyNotAsync(file, part.Hash, cancellation);
    }
}
