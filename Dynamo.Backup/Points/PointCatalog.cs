using System.Globalization;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Client.Bulk;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Points;

/// <summary>The points in a target. A point is named by its backup, a plus sign and its number.</summary>
internal sealed class PointCatalog(IBackupTarget target, CancellationToken cancellation)
{
    private const int RemovalsAtOnce = 8;

    private ILookup<string, long>? _listed;

    public static string NameOf(string backup, long number) =>
        number == 0 ? backup : FormattableString.Invariant($"{backup}+{number}");

    /// <returns>The number is 0 if the name is that of a backup.</returns>
    public static (string Backup, long Number) Parse(string name) =>
        name.LastIndexOf('+') is > 0 and var sign && name.Length - sign <= 10
        && long.TryParse(name.AsSpan(sign + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? (name[..sign], number)
            : (name, 0);

    /// <summary>The number of a backup's last point; 0: it has none. Earlier ones may be missing.</summary>
    public async Task<long> LastAsync(Manifest backup)
    {
        if (backup.Run is not { } run) return 0;
        var last = (await ListAsync())[run.Id].DefaultIfEmpty().Max();
        // A listing may lag.
        while (await HasAsync(run, last + 1)) last++;
        return last;
    }

    /// <exception cref="MalformedBytesException">A point before the last is missing.</exception>
    public async Task RequireNoneMissingAsync(SavedRun run, long last)
    {
        var listed = (await ListAsync())[run.Id].ToHashSet();
        for (var number = 1L; number < last; number++)
            if (!listed.Contains(number) && !await HasAsync(run, number)) throw PointFile.Damage(number, "it is missing");
    }

    /// <summary>A point's settings and times, with the parts of its backup. The number 0 stands for the backup.</summary>
    /// <exception cref="MalformedBytesException">The point is missing or damaged.</exception>
    public async Task<Manifest> ReadAsync(Manifest backup, long number)
    {
        if (number == 0) return backup;
        using var point = await PointFile.OpenAsync(
            target, backup.Run ?? throw PointFile.Damage(number, "it is missing"), number, cancellation);
        return point.Manifest with { Partitions = backup.Partitions, Parts = backup.Parts };
    }

    /// <summary>Reads all points of a backup.</summary>
    /// <returns>The number of the last point, and why one cannot be used; null: all can.</returns>
    public async Task<(long Points, string? Damage)> CheckAsync(Manifest backup)
    {
        var last = await LastAsync(backup);
        try
        {
            if (last > 0) (await FoldedPoints.ReadAsync(target, await ReadAsync(backup, last), cancellation)).Dispose();
            return (last, null);
        }
        catch (MalformedBytesException e)
        {
            return (last, e.Message);
        }
    }

    /// <summary>Removes the points of all other runs.</summary>
    /// <param name="beforeEach">May throw to end the removal.</param>
    /// <returns>The number of files removed.</returns>
    public async Task<int> KeepOnlyAsync(IEnumerable<Manifest> backups, Action beforeEach)
    {
        var kept = backups.Select(backup => backup.Run?.Id).ToHashSet(StringComparer.Ordinal);
        string[] files = [.. (await ListAsync()).Where(run => !kept.Contains(run.Key))
            .SelectMany(run => run, (run, number) => TargetLayout.PointFileOf(new(run.Key, 0), number))];
        await Concurrently.ForEachAsync(files, RemovalsAtOnce, async file =>
        {
            beforeEach();
            await target.RemoveAsync(TargetLayout.Points, file, cancellation);
        }, cancellation);
        return files.Length;
    }

    private async Task<bool> HasAsync(SavedRun run, long number) =>
        await target.InspectAsync(TargetLayout.Points, TargetLayout.PointFileOf(run, number), cancellation) is not null;

    private async Task<ILookup<string, long>> ListAsync() => _listed ??= (await target.ListAsync(TargetLayout.Points, cancellation)).Keys
        .Select(file => TargetLayout.PointFile.Match(file)).Where(file => file.Success)
        .ToLookup(file => file.Groups["run"].Value, file => long.Parse(file.Groups["number"].ValueSpan, CultureInfo.InvariantCulture));
}
