using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Wire;

namespace Dynamo.Backup;

/// <summary>The backups in a target.</summary>
public sealed class BackupCatalog(IBackupTarget target)
{
    internal const string Parts = TargetLayout.Parts;
    internal const string Manifests = TargetLayout.Manifests;
    private const string Ending = ".json";
    private const int LookupsAtOnce = 16;

    /// <summary>When a lifecycle rule deletes the first file of the backup that this catalog wrote last.</summary>
    internal DateTimeOffset? Expires { get; private set; }

    /// <summary>The names of the backups, oldest first. Those with <see cref="Manifest.Doubts"/> are left out.</summary>
    public async Task<IReadOnlyList<string>> NamesAsync(CancellationToken cancellation)
    {
        var names = new List<string>();
        foreach (var name in await NamesWithDoubtsAsync(cancellation))
        {
            try
            {
                if ((await ReadAsync(name, cancellation)).IsInDoubt) continue;
            }
            catch (BackupException)
            {
                // Reading this backup reports the cause.
            }
            names.Add(name);
        }
        return names;
    }

    /// <summary>As <see cref="NamesAsync"/>, with what failed backups have stored.</summary>
    public async Task<IReadOnlyList<string>> NamesWithDoubtsAsync(CancellationToken cancellation)
    {
        var index = await BackupIndex.ReadAsync(target, cancellation);
        var listed = (await target.ListAsync(Manifests, cancellation)).ToDictionary();
        // Without an index, only a second listing can reveal that the first was incomplete.
        if (index.Count == 0)
            foreach (var (file, written) in await target.ListAsync(Manifests, cancellation)) listed[file] = written;
        var files = new List<string>();
        foreach (var file in index.Union(ManifestsOf(listed), StringComparer.Ordinal))
            if (await ExistsAsync(file, cancellation)) files.Add(file);
        return NamesOf(files);
    }

    /// <exception cref="BackupException">It is damaged, of a newer program, or not there.</exception>
    public async Task<Manifest> ReadAsync(string name, CancellationToken cancellation)
    {
        await using var file = await target.OpenAsync(Manifests, name + Ending, cancellation);
        using var content = new MemoryStream();
        await file.CopyToAsync(content, cancellation);
        return Manifest.Read(name, content.ToArray());
    }

    /// <summary>As <see cref="ReadAsync"/>, also for the name of a point.</summary>
    internal async Task<Manifest> ReadAnyAsync(string name, CancellationToken cancellation)
    {
        var (backup, number) = PointCatalog.Parse(name);
        try
        {
            return await new PointCatalog(target, cancellation).ReadAsync(await ReadAsync(backup, cancellation), number);
        }
        catch (MalformedBytesException e)
        {
            throw new BackupException($"the point {name} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>The manifest of a backup's last point, or else its own.</summary>
    internal async Task<Manifest> ReadLastAsync(string name, CancellationToken cancellation)
    {
        var backup = await ReadAsync(name, cancellation);
        var last = await new PointCatalog(target, cancellation).LastAsync(backup);
        return last == 0 ? backup : await ReadAnyAsync(PointCatalog.NameOf(name, last), cancellation);
    }

    /// <summary>Reads all parts of a backup.</summary>
    /// <returns>Those that are missing, archived or damaged, with the reason.</returns>
    public async Task<IReadOnlyList<(ManifestPart Part, string Reason)>> CheckAsync(Manifest backup, IProgress<BackupProgress>? progress, CancellationToken cancellation)
    {
        var (bad, done, total) = (new List<(ManifestPart, string)>(), 0L, (double)backup.Parts.Sum(p => p.Bytes));
        foreach (var part in backup.Parts.DistinctBy(p => p.Hash))
        {
            if (await WhyNotAsync(part, cancellation) is { } reason) bad.Add((part, reason));
            done += part.Bytes;
            progress?.Report(new BackupProgress("checking the backup", done / total, done));
        }
        return bad;
    }

    /// <returns>Null: no backup fits.</returns>
    /// <exception cref="BackupException">A backup that is newer than the result cannot be read.</exception>
    internal async Task<(string Name, Manifest Backup)?> NewestAsync(Func<Manifest, bool> fits, CancellationToken cancellation)
    {
        foreach (var name in (await NamesWithDoubtsAsync(cancellation)).Reverse())
            if (await ReadAsync(name, cancellation) is var backup && fits(backup)) return (name, backup);
        return null;
    }

    /// <summary>
    /// As <see cref="NamesWithDoubtsAsync"/>, for pruning, which must not miss a backup. The listing must show a new probe file
    /// that sorts last, and agree with lookups by name of every manifest that it or the index names.
    /// </summary>
    /// <exception cref="BackupException">The listing may be incomplete.</exception>
    internal async Task<IReadOnlyList<string>> AllNamesAsync(string? known, CancellationToken cancellation)
    {
        var index = await BackupIndex.ReadAsync(target, cancellation);
        if (known is not null) index.Add(known + Ending);
        string[] probes = [TargetLayout.NewProbeFile()];
        await target.WriteAsync(Manifests, probes[0], [], cancellation);
        try
        {
            var listed = await target.SettledAsync(Manifests, probes[0], WhyStaleAsync, cancellation);
            // Includes the probes of interrupted runs.
            probes = [.. listed.Keys.Where(file => TargetLayout.ProbeFile.IsMatch(file))];
            return NamesOf(index.Where(listed.ContainsKey).Union(ManifestsOf(listed), StringComparer.Ordinal));
        }
        finally
        {
            foreach (var probe in probes) await target.TryRemoveAsync(Manifests, probe);
        }

        async Task<string?> WhyStaleAsync(IReadOnlySet<string> listed)
        {
            foreach (var file in listed.Where(f => TargetLayout.ManifestFile.IsMatch(f)).Union(index, StringComparer.Ordinal))
            {
                if (await ExistsAsync(file, cancellation) != listed.Contains(file))
                    return listed.Contains(file) ? $"has {file}, which cannot be found" : $"lacks {file}";
            }
            return null;
        }
    }

    /// <returns>The backup's name.</returns>
    /// <exception cref="BackupException">Some of its parts were removed or archived meanwhile.</exception>
    internal async Task<string> WriteAsync(Manifest backup, CancellationToken cancellation)
    {
        var files = new ConcurrentBag<StoredFile?>();
        await Concurrently.ForEachAsync(backup.Parts.DistinctBy(p => p.Hash), LookupsAtOnce,
            async part => files.Add(await target.InspectAsync(Parts, part.Hash, cancellation)), cancellation);
        if (files.Count(file => file is not { IsArchived: false }) is > 0 and var gone)
            throw new BackupException($"{gone} parts were removed or archived during the backup: run it again");
        var (name, content) = backup.Write();
        // The index comes first, so that an interruption leaves no manifest that only a listing can find.
        var names = (await NamesWithDoubtsAsync(cancellation)).Union([name], StringComparer.Ordinal);
        await BackupIndex.WriteAsync(target, names.Select(n => n + Ending), cancellation);
        await target.WriteAsync(Manifests, name + Ending, content, cancellation);
        files.Add(await target.InspectAsync(Manifests, name + Ending, cancellation));
        Expires = files.Min(file => file?.Expires);
        return name;
    }

    /// <summary>Looks a backup up by name, whether it is listed or not.</summary>
    internal async Task<bool> HasAsync(string name, CancellationToken cancellation) =>
        TargetLayout.ManifestFile.IsMatch(name + Ending) && await ExistsAsync(name + Ending, cancellation);

    internal Task RemoveAsync(string name, CancellationToken cancellation) => target.RemoveAsync(Manifests, name + Ending, cancellation);

    private static IEnumerable<string> ManifestsOf(IReadOnlyDictionary<string, DateTimeOffset> listing) =>
        listing.Where(file => TargetLayout.ManifestFile.IsMatch(file.Key)).OrderBy(file => file.Value).Select(file => file.Key);

    // The sort is stable, so backups of the same second stay in the order in which they were written.
    private static string[] NamesOf(IEnumerable<string> files) =>
        [.. files.Select(file => file[..^Ending.Length]).OrderBy(TargetLayout.TimeOf, StringComparer.Ordinal)];

    private async Task<bool> ExistsAsync(string manifest, CancellationToken cancellation) =>
        await target.InspectAsync(Manifests, manifest, cancellation) is not null;

    private async Task<string?> WhyNotAsync(ManifestPart part, CancellationToken cancellation)
    {
        try
        {
            await using var file = await target.OpenPartAsync(part.Hash, cancellation);
            return await PartReader.WhyNotAsync(file, part.Hash, cancellation);
        }
        catch (MalformedBytesException e)
        {
            return e.Message;
        }
    }
}
