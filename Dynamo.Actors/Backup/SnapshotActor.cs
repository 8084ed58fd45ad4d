using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Backup;

/// <summary>
/// Lets a backup read the node's store as it was at one moment. Each backup has its own snapshot. The work yields to the
/// foreground, and a snapshot that nobody has asked for in a while is removed.
/// </summary>
internal sealed class SnapshotActor(
    NodeId self, BucketOptions defaults, IStorageEngine engine, LossRecord losses, ReapingHolds holds, BackgroundPace pace,
    int pageBytes, TimeSpan maxSkew)
    : UntypedActor, IWithTimers
{
    // Backups that were killed leave theirs behind, so the one that was read longest ago gives way.
    private const int MaxSnapshots = 8;
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan MaxHold = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HintScans _hints = new(engine, Context.Parent, pageBytes);
    private readonly KnownParts _known = new();
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);

    // The one that was read last is at the end.
    private readonly List<Open> _open = [];
    private readonly OrderedDictionary<ulong, PointSnapshot> _points = [];
    private ClusterView _view = new(self, ClusterState.Empty, []);
    private (ulong Id, string Reason)? _lastEnd;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="pageBytes">Bound of one answer; a larger item goes alone.</param>
    public static Props Props(
        NodeId self, BucketOptions defaults, IStorageEngine engine, LossRecord losses, ReapingHolds holds, BackgroundPace pace,
        int pageBytes, TimeSpan maxSkew = default) =>
        Akka.Actor.Props.Create(() => new SnapshotActor(self, defaults, engine, losses, holds, pace, pageBytes, maxSkew));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HoldReaping asked: Sender.Tell(Hold(asked)); break;
            case HoldLapsed lapsed: holds.Remove(lapsed.Id); break;
            case TakeSnapshot asked: Sender.Tell(Try(() => Take(asked))); break;
            case SnapshotQuery asked: Sender.Tell(Try(() => Find(asked.Id).State)); break;
            case CoverageQuery asked:
                Sender.Tell(Try(() => CoverageOf(Find(asked.Id).Snapshot)));
                break;
            case SnapshotRecordsRequest asked:
                TellAtPace(Try(() => new RecordsPage(Find(asked.Id).Snapshot.Page(asked.Partition, asked.At))));
                break;
            case HintRecordsRequest asked: TellAtPace(Try(() => new RecordsPage(_hints.Page(asked.Owner, asked.At)))); break;
            case LogKeys asked: LogKeysFor(asked.Id); break;
            case LogLapsed: engine.KeyLog.Stop(); break;
            case TakePoint asked: Sender.Tell(Try(() => Take(asked))); break;
            case ChangedKeysRequest asked: Sender.Tell(Try(() => PointOf(asked.Id).KeysAfter(asked.Skip))); break;
            case PointRecordsRequest asked: Sender.Tell(Try(() => new RecordsPage(PointOf(asked.Id).Page(asked, pageBytes)))); break;
            case DropSnapshot drop: End(drop.Id, "its backup has ended"); break;
            case ViewChanged changed:
                _view = changed.View;
                _clock.Use(changed);
                break;
            case Step: Advance(); break;
            case Idle idle: End(idle.Id, $"nobody has read it for {MaxIdle.TotalMinutes:0} minutes"); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop()
    {
        holds.Clear();
        engine.KeyLog.Stop();
        foreach (var point in _points.Values) point.Dispose();
        _open.ForEach(open => open.Snapshot.Dispose());
    }

    private IWireMessage Hold(HoldReaping asked)
    {
        if (asked.IsRenewal && !holds.Has(asked.Id))
            return new AdminRefused("it was restarted or out of reach since the backup began");
        holds.Add(asked.Id);
        Timers.StartSingleTimer(new HoldLapsed(asked.Id), new HoldLapsed(asked.Id), MaxHold);
        return new ReapingHeld(_clock.NowMs, (int)maxSkew.TotalMilliseconds);
    }

    private SnapshotCoverage CoverageOf(Snapshot snapshot) =>
        new(snapshot.Coverage with { Lost = losses.PartitionsOf(snapshot.PartitionCount) });

    private void LogKeysFor(ulong id)
    {
        Timers.StartSingleTimer(LogLapsed.Instance, LogLapsed.Instance, MaxIdle);
        engine.KeyLog.KeepAsync(id).PipeTo(Sender, Self, place => new KeysLogged(place), e => new AdminRefused(Words(e)));
    }

    private SnapshotCoverage Take(TakePoint asked)
    {
        if (_points.ContainsKey(asked.Id)) return new(PointOf(asked.Id).Coverage);
        if (_points.Count == MaxSnapshots) End(_points.GetAt(0).Key, "other points were taken");
        // The keys are listed afterwards, so that the snapshot has no change without its key.
        var records = engine.TakeSnapshot();
        var changed = records.Gaps.IsEmpty && _hints.Damaged == 0 ? engine.KeyLog.KeysAfter(asked.Since) : null;
        holds.Remove(asked.Id);
        if (changed is null)
        {
            records.Dispose();
            throw new StoreException("it no longer knows all keys that have changed, as after a restart or a refill");
        }
        var coverage = ReplicaCoverage.Of(_view, defaults) with { Lost = losses.PartitionsOf(_view.Ring.PartitionCount) };
        _points[asked.Id] = new(records, changed, coverage);
        return new(PointOf(asked.Id).Coverage);
    }

    private PointSnapshot PointOf(ulong id)
    {
        if (!_points.TryGetValue(id, out var point)) throw new StoreException("it no longer has the snapshot of this point");
        Timers.StartSingleTimer(id, new Idle(id), MaxIdle);
        return point;
    }

    private SnapshotState Take(TakeSnapshot asked)
    {
        if (_open.Exists(open => open.Snapshot.Id == asked.Id)) return Find(asked.Id).State;
        if (!_view.Ring.IsNone && _view.Ring.PartitionCount != asked.Partitions)
            throw new StoreException("the ring was split as the backup started: run it again");
        var parts = HashRing.Founding([_view.Self], asked.Partitions, replicas: 1);
        if (_open.Count == MaxSnapshots) End(_open[0].Snapshot.Id, $"{MaxSnapshots} other backups are reading the node");
        var coverage = ReplicaCoverage.Of(_view, defaults) with { HasDamagedHints = _hints.Damaged > 0 };
        var snapshot = new Snapshot(asked.Id, engine.Store, engine.TakeSnapshot(), parts, new DamagedRecords(Context.Parent),
            coverage, pageBytes, _known);
        _open.Add(new(snapshot, _hints.Damaged));
        holds.Remove(asked.Id);
        _log.Info("a backup reads the store");
        StepSoon();
        return Find(asked.Id).State;
    }

    private Open Find(ulong id)
    {
        if (_open.Find(open => open.Snapshot.Id == id) is not { } found)
        {
            var reason = _lastEnd?.Id == id ? _lastEnd.Value.Reason : "the node was restarted";
            throw new StoreException($"it no longer has the snapshot of this backup: {reason}");
        }
        _open.Remove(found);
        _open.Add(found);
        Timers.StartSingleTimer(id, new Idle(id), MaxIdle);
        return found;
    }

    // One snapshot per step, and that of a backup which is still asking.
    private void Advance()
    {
        if (_open.FindLast(open => !open.Snapshot.IsComplete)?.Snapshot is not { } snapshot) return;
        try
        {
            snapshot.Step();
        }
        catch (Exception e)
        {
            End(snapshot.Id, Words(e));
            _log.Warning("a backup cannot read the store: {0}", Words(e));
        }
        if (_open.Exists(open => !open.Snapshot.IsComplete)) StepSoon();
    }

    private void StepSoon() => Timers.StartSingleTimer("step", Step.Instance, pace.Stretch(Pause));

    private void End(ulong id, string reason)
    {
        holds.Remove(id);
        Timers.Cancel(id);
        if (_points.Remove(id, out var point)) point.Dispose();
        if (_open.Find(open => open.Snapshot.Id == id) is not { } ended) return;
        _lastEnd = (id, reason);
        _open.Remove(ended);
        ended.Snapshot.Dispose();
    }

    // Whatever fails, the asker is told: it must not fail the actor, and in the end the node.
    private static IWireMessage Try(Func<IWireMessage> answer)
    {
        try
        {
            return answer();
        }
        catch (Exception e)
        {
            return new AdminRefused(Words(e));
        }
    }

    private static string Words(Exception e) => e.GetBaseException().Message.ReplaceLineEndings(" ");

    // The asker waits for a page before it asks for the next.
    private void TellAtPace(IWireMessage page)
    {
        if (pace.Now.Share >= 1) Sender.Tell(page);
        else Context.System.Scheduler.ScheduleTellOnce(pace.Stretch(Pause), Sender, page, Self);
    }

    private sealed record Step
    {
        public static readonly Step Instance = new();
    }

    private sealed record Idle(ulong Id);

    private sealed record HoldLapsed(ulong Id);

    private sealed record LogLapsed
    {
        public static readonly LogLapsed Instance = new();
    }

    private sealed record Open(Snapshot Snapshot, int DamagedHints)
    {
        public SnapshotState State => Snapshot.State with { Unreadable = Snapshot.State.Unreadable + DamagedHints };
    }
}
