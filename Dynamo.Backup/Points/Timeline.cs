using System.Globalization;
using Dynamo.Backup.Format;
using Dynamo.Core.Wire;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Backup.Points;

/// <summary>Chooses among the complete backups of one cluster, and their points, by time.</summary>
/// <param name="backups">Those that do not record their end are left out.</param>
internal sealed class Timeline(PointCatalog points, IEnumerable<NamedBackup> backups)
{
    private readonly NamedBackup[] _backups = [.. backups.Where(named => named.Backup is { MayLackWrites: false, Span: not null })];

    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>The newest backup or point that has no write from after a time.</summary>
    /// <exception cref="BackupException">The time lies in a gap, or the point is damaged.</exception>
    public async Task<string> EndedByAsync(DateTimeOffset time)
    {
        var (before, after) = await NeighboursAsync(span => span.Ended <= time);
        return before is not null && before.IsNear(time - before.Span.Ended, after) ? before.Usable().Name : throw Gap(time, before, after);
    }

    /// <summary>The oldest backup or point that has every write from before a time.</summary>
    /// <inheritdoc cref="EndedByAsync" path="/exception"/>
    public async Task<string> BegunFromAsync(DateTimeOffset time)
    {
        var (before, after) = await NeighboursAsync(span => span.Began < time);
        _ = before?.Usable();
        return after is not null && after.IsNear(after.Span.Began - time, before) ? after.Name : throw Gap(time, before, after);
    }

    /// <summary>The newest point, if that is newer than a backup. Otherwise that backup.</summary>
    /// <exception cref="BackupException">The newest point is damaged.</exception>
    public async Task<string> NewerThanAsync(NamedBackup backup) =>
        _backups.Any(named => named.Backup.Run is not null)
        && await NeighboursAsync(_ => true) is ({ } newest, _) && newest.Span.Began >= backup.Backup.Began
            ? newest.Usable().Name
            : backup.Name;

    private static BackupException Gap(DateTimeOffset time, Moment? before, Moment? after) => new(
        $"no complete backup or point covers {TextOf(time)}. "
        + (before is null ? "None has ended before that. " : $"The last before it is {before}. ")
        + (after is null ? "None follows: make a backup now, or wait for the next point" : $"The next is {after}")
        + (before is null || after is not null ? ". Choose one by its name: see 'dynamo admin backup --list'" : ""));

    private async Task<(Moment? Before, Moment? After)> NeighboursAsync(Func<BackupSpan, bool> isBefore)
    {
        if (_backups is [])
        {
            throw new BackupException(
                "the target has no complete backup of the cluster that records when it ended, so choose one by its name: "
                + "see 'dynamo admin backup --list'");
        }
        var all = new List<(Moment? Before, Moment? After)>();
        foreach (var backup in _backups) all.Add(await NeighboursAsync(backup, isBefore));
        return (all.Select(run => run.Before).MaxBy(moment => moment?.Span.Began),
            all.Select(run => run.After).MinBy(moment => moment?.Span.Began));
    }

    // A binary search, which takes a point that it cannot read for a later one. Most runs lie wholly on one side.
    private async Task<(Moment? Before, Moment? After)> NeighboursAsync(NamedBackup run, Func<BackupSpan, bool> isBefore)
    {
        var before = new Moment(run.Name, run.Backup.Span!, run.Backup.Run);
        if (!isBefore(before.Span)) return (null, before);
        var (low, high) = (0L, await points.LastAsync(run.Backup) + 1);
        var (after, damage) = (default(Moment), default(string));
        for (var number = high - 1; low < number; number = (low + high) / 2)
        {
            try
            {
                var manifest = await points.ReadAsync(run.Backup, number);
                var point = before with { Name = PointCatalog.NameOf(run.Name, number), Span = manifest.Span! };
                if (isBefore(point.Span)) (low, before) = (number, point);
                else (high, after, damage) = (number, point, null);
            }
            catch (MalformedBytesException e)
            {
                (high, after, damage) = (number, null, e.Message);
            }
        }
        return (before with { NextDamage = damage }, after);
    }

    /// <summary>A backup or a point.</summary>
    /// <param name="Run">Null: it is a plain backup.</param>
    private sealed record Moment(string Name, BackupSpan Span, SavedRun? Run)
    {
        /// <summary>Why the following point of the run cannot be read.</summary>
        public string? NextDamage { get; init; }

        // Nobody expects a plain backup to be close to a given time.
        public bool IsNear(TimeSpan distance, Moment? opposite) => Run is null || NextDamage is not null
            || distance <= (opposite is null || opposite.Run == Run ? Run.MaxDistance : Run.Margin);

        public Moment Usable() => NextDamage is null ? this : throw new BackupException(
            $"the point after {Name} is damaged ({NextDamage}), and so no later one of its run can be used. "
            + $"The last usable one may be {this}: choose it by its name");

        public override string ToString() => $"{Name}, from {TextOf(Span.Began)} to {TextOf(Span.Ended)}";
    }
}
