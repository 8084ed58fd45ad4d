using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>Stores a point at each interval, and makes a backup whenever a new run is due. The former run goes on meanwhile.</summary>
/// <param name="timeout">How long to wait for each answer.</param>
internal sealed class ClusterFollower(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan interval, TimeSpan timeout, CancellationToken cancellation)
{
    // A store stops logging ten minutes after the last point.
    public static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1), MaxInterval = TimeSpan.FromMinutes(5);

    private readonly RunSchedule _schedule = new(interval);
    private ClusterTracker _tracker = null!;
    private PointRun? _current;
    private volatile PointRun? _next;
    private Task<BackupReport>? _backup;
    private bool _isFailing;

    /// <summary>Runs a backup, and may prune around it.</summary>
    public Func<Func<Task<BackupReport>>, Task<BackupReport>> AroundBackup { get; init; } = backUp => backUp();

    public bool TrustsParts { get; init; }

    /// <summary>Gets a line when points begin, fail or resume, and when a backup fails.</summary>
    public Action<string> Log { get; init; } = _ => { };

    private TimeSpan Now => admin.Nodes.Now;

    /// <summary>Runs until it is cancelled.</summary>
    /// <exception cref="BackupException">The cluster has a node of 0.15.0, or the first backup has failed.</exception>
    public async Task RunAsync()
    {
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        if (cluster.State.Level < FeatureLevel.V0160)
            throw new BackupException("--follow needs the feature level 0.16.0: upgrade all nodes, and release the level if it is held");
        _tracker = new(admin.Nodes, contact, cluster, "The follower keeps trying", timeout, cancellation);
        try
        {
            while (true)
            {
                var began = Now;
                if (_backup is null && _schedule.IsDue(Now, await HasMissingNodeReturnedAsync())) _backup = BackUpAsync();
                else await TakePointsAsync();
                var pause = admin.Nodes.Pause(TimeSpan.FromTicks(Math.Max(0, (began + interval - Now).Ticks)), cancellation);
                if (_backup is not null && await Task.WhenAny(_backup, pause) == _backup) await EndBackupAsync(_backup);
                await pause;
            }
        }
        finally
        {
            // The backup removes its marker from the target.
            if (_backup is not null && cancellation.IsCancellationRequested) await Task.WhenAny(_backup);
            _current?.Dispose();
            _next?.Dispose();
        }
    }

    private async Task TakePointsAsync()
    {
        var ofNext = _next?.TryTakeAsync() ?? Task.FromResult<string?>(null);
        var failure = _current is null ? null : await _current.TryTakeAsync();
        await ofNext;
        if (_current is null) return;
        _schedule.NotePoint(isStored: failure is null);
        if (_current.HasEnded) _schedule.NoteEnd();
        if (_isFailing != (failure is not null)) Log(failure is null ? "points are stored again" : $"no point was stored: {failure}");
        _isFailing = failure is not null;
    }

    private Task<BackupReport> BackUpAsync() => AroundBackup(async () =>
    {
        await _tracker.RefreshAsync();
        return await new ClusterBackup(admin, _tracker.Contact, target, timeout, isPartial: false, progress: null, cancellation)
        {
            TrustsParts = TrustsParts,
            BeginRun = places =>
            {
                _next?.Dispose();
                return _next = new(admin.Nodes, _tracker, target, places, interval, timeout, cancellation);
            },
        }.RunAsync();
    });

    private async Task EndBackupAsync(Task<BackupReport> backup)
    {
        var run = _next;
        (_backup, _next) = (null, null);
        try
        {
            var report = await backup;
            if (report.Backup.Run is null) throw new BackupException($"the backup {report.Name} is complete, but no point could follow it");
            (run!.Backup, _isFailing) = (report.Name, false);
            (_current, run) = (run, _current);
            _schedule.NoteRun(Now);
            Log($"a point now follows the backup {report.Name} every {interval.TotalSeconds:0.###} s");
        }
        catch (Exception e) when (e is BackupException or DynamoException && _current is not null)
        {
            _schedule.NoteFailedBackup(Now);
            Log($"no new run has begun: {e.Message}");
        }
        finally
        {
            run?.Dispose();
        }
    }

    private async Task<bool> HasMissingNodeReturnedAsync()
    {
        if (_current is null || !_schedule.MayRenew(Now)) return false;
        try
        {
            var cluster = await _tracker.CurrentAsync();
            var missing = cluster.State.Holders
                .Where(member => !_current.Nodes.Contains(member.Id) && !cluster.Unreachable.Contains(member.Id));
            var reports = await Task.WhenAll(missing.Select(member =>
                admin.Nodes.AskAsync<GapsReport>(member, NodePaths.Refill, GapsRequest.Instance, timeout, cancellation)));
            return reports.Any(report => report.Gaps.IsEmpty);
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            return false;
        }
    }
}
