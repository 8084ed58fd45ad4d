using System.CommandLine;
using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Syntax;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The period that a backup's points cover.</summary>
internal sealed record CoveredPeriod(string Backup, SavedRun Run, long Points, DateTimeOffset From, DateTimeOffset Until);

/// <summary>`dynamo admin backup --follow`, and the points in `--list`.</summary>
internal sealed class BackupFollowing
{
    private const string DefaultInterval = "10s";

    public Option<bool> Follow { get; } = CommandLine.Flag(
        "--follow", "Keep running: store a point with the changed keys every ten seconds, and a backup daily. See docs/operate/undo.md.");

    public Option<string?> Every { get; } =
        new("--every") { Description = $"With --follow: the time between two points, from 1s to 5m. Default {DefaultInterval}." };

    /// <param name="aroundBackup">Runs each backup, prints its report and prunes.</param>
    public static Task RunAsync(
        AdminCall call, NodeAddress contact, IBackupTarget target, TimeSpan interval, bool trustsParts,
        Func<Func<Task<BackupReport>>, Task<BackupReport>> aroundBackup) =>
        new ClusterFollower(call.Admin, contact, target, interval, call.Timeout, call.Cancellation)
        {
            TrustsParts = trustsParts,
            AroundBackup = aroundBackup,
            Log = LiveLine.Warn,
        }.RunAsync();

    /// <summary>The runs that have points, oldest first.</summary>
    public static async Task<List<CoveredPeriod>> RunsAsync(
        PointCatalog points, IEnumerable<(string Name, Manifest Backup)> backups, Action onDamage)
    {
        List<CoveredPeriod> runs = [];
        foreach (var (name, backup) in backups)
        {
            try
            {
                if (await points.LastAsync(backup) is not (> 0 and var last)) continue;
                await points.RequireNoneMissingAsync(backup.Run!, last);
                runs.Add(new(name, backup.Run!, last, backup.Began, (await points.ReadAsync(backup, last)).Began));
            }
            catch (MalformedBytesException e)
            {
                LiveLine.Warn($"the backup {name} has a damaged point: {e.Message}");
                onDamage();
            }
        }
        return runs;
    }

    public static IEnumerable<string> LinesOf(IEnumerable<CoveredPeriod> runs)
    {
        DateTimeOffset? covered = null;
        foreach (var run in runs)
        {
            if (run.From - covered > run.Run.Margin)
                yield return $"gap    {Timeline.TextOf(covered!.Value)} to {Timeline.TextOf(run.From)}";
            var last = PointCatalog.NameOf(run.Backup, run.Points);
            yield return $"points {Timeline.TextOf(run.From)} to {Timeline.TextOf(run.Until)}: up to {last}";
            if (!(covered > run.Until)) covered = run.Until;
        }
    }

    /// <returns>Null: the command does not follow.</returns>
    public TimeSpan? IntervalOf(AdminCall call, Retention? keep)
    {
        if (!call.Get(Follow)) return call.Get(Every) is null ? null : throw new UsageException("--every requires --follow");
        if (!(keep?.Age > TimeSpan.Zero))
            throw new UsageException("--follow needs an age for --keep, such as --keep 7d, because each restart adds a backup");
        var text = call.Get(Every) ?? DefaultInterval;
        return DurationText.Milliseconds(text) is { } ms
            && ms >= ClusterFollower.MinInterval.TotalMilliseconds && ms <= ClusterFollower.MaxInterval.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(ms)
            : throw new UsageException($"--every {text}: expected a time from 1s to 5m");
    }
}
