using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Transfers;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Backup;

/// <summary>
/// Lets a backup read the node's store as it was at one moment. There is one snapshot at a time. The work yields to the foreground, and a snapshot that nobody has
/// asked for in a while is removed.
/// </summary>
internal sealed class SnapshotActor(
    NodeId self, BucketOptions defaults, IStorageEngine engine, LossRecord losses, BackgroundPace pace, int pageBytes)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    // By owner, from the latest scan. A backup scans the hints before it takes its snapshot.
    private readonly Dictionary<NodeId, DamagedRecords> _hintScans = [];
    private readonly KnownParts _known = new();
    private ClusterView _view = new(self, ClusterState.Empty, []);
    private Snapshot? _snapshot;
    private int _damagedHints;
    private bool _knowsItems;
    private string _end = "the node was restarted";

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="pageBytes">Bound of one answer; a larger item goes alone.</param>
    public static Props Props(
        NodeId self, BucketOptions defaults, IStorageEngine engine, LossRecord losses, BackgroundPace pace, int pageBytes) =>
        Akka.Actor.Props.Create(() => new SnapshotActor(self, defaults, engine, losses, pace, pageBytes));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TakeSnapshot asked: Sender.Tell(Try(() => Take(asked))); break;
            case SnapshotQuery asked: Sender.Tell(Try(() => StateOf(Find(asked.Id)))); break;
            case CoverageQuery asked:
                Sender.Tell(Try(() => new SnapshotCoverage(Find(asked.Id).Coverage with { Lost = losses.Partitions })));
                break;
            case SnapshotRecordsRequest asked: TellAtPace(Try(() => new RecordsPage(Find(asked.Id).Page(asked.Partition, asked.At)))); break;
            case HintRecordsRequest asked: TellAtPace(Try(() => new RecordsPage(HintsOf(asked)))); break;
            case DropSnapshot drop:
                if (drop.Id == _snapshot?.Id) End("its backup has ended");
                break;
            case ViewChanged changed: _view = changed.View; break;
            case Step: Advance(); break;
            case Idle: End($"nobody has read it for {MaxIdle.TotalMinutes:0} minutes"); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop() => _snapshot?.Dispose();

    private SnapshotState Take(TakeSnapshot asked)
    {
        if (_snapshot?.Id == asked.Id) return StateOf(_snapshot);
        End("another backup has begun");
        _knowsItems = asked.KnowsItems;
        _damagedHints = engine.HintCounts().Sum(hints => _hintScans.GetValueOrDefault(hints.Owner)?.Count ?? 0);
        var coverage = ReplicaCoverage.Of(_view, defaults) with { HasDamagedHints = _damagedHints > 0 };
        var parts = HashRing.Founding([_view.Self], asked.Partitions, replicas: 1);
        _snapshot = new Snapshot(asked.Id, engine.Store, engine.TakeSnapshot(), parts, new DamagedRecords(Context.Parent),
            coverage, pageBytes, _known);
        _log.Info("a backup reads the store");
        Timers.StartSingleTimer("idle", Idle.Instance, MaxIdle);
        StepSoon();
        return StateOf(_snapshot);
    }

    private SnapshotState StateOf(Snapshot snapshot) => snapshot.State is var state && (_knowsItems || !state.HasItems)
        ? state with { Unreadable = state.Unreadable + _damagedHints }
        : throw new StoreException("it has keys with a sort key, whose backup needs a program of 0.7.0 or later");

    private Snapshot Find(ulong id)
    {
        if (_snapshot?.Id != id) throw new StoreException($"it no longer has the snapshot of this backup: {_end}");
        Timers.StartSingleTimer("idle", Idle.Instance, MaxIdle);
        return _snapshot;
    }

    private void Advance()
    {
        if (_snapshot is null) return;
        try
        {
            _snapshot.Step();
            if (!_snapshot.IsComplete) StepSoon();
        }
        catch (Exception e)
        {
            End(Words(e));
            _log.Warning("a backup cannot read the store: {0}", _end);
        }
    }

    private void StepSoon() => Timers.StartSingleTimer("step", Step.Instance, pace.Stretch(Pause));

    private void End(string reason)
    {
        Timers.CancelAll();
        _end = reason;
        _snapshot?.Dispose();
        _snapshot = null;
    }

    private BackupPage HintsOf(HintRecordsRequest asked)
    {
        if (asked.At == default || !_hintScans.TryGetValue(asked.Owner, out var scan))
            _hintScans[asked.Owner] = scan = new DamagedRecords(Context.Parent);
        return BackupPage.From(asked.At, pageBytes, (after, max) => scan.ScanHints(engine, asked.Owner, after, max));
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

    private sealed record Idle
    {
        public static readonly Idle Instance = new();
    }
}
