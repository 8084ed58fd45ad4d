using System.Collections.Immutable;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Remote;
using Dynamo.Actors.Access;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
using Dynamo.Actors.Backup;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Feeds;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Hints;
using Dynamo.Actors.Indexes;
using Dynamo.Actors.Links;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Reaper;
using Dynamo.Actors.Receptionist;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Actors.Transfers;
using Dynamo.Core.Background;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Node;

/// <summary>
/// The root actor of a node and the map of its actors.
/// <code>
/// /user/dynamo              this actor: starts the others and answers for the node
/// its children, named with the node's name as a suffix (/coordinator-n1), except gossiper and links:
///             /gossiper     membership and failure detection; sends each change to the others
///             /coordinator  gets and puts of clients: asks replicas, counts quorums; or a router to /coordinator1, …
///             /replica      the node's own store
///             /reader       reads records that are not cached, for gets; also /reader2, …
///             /scanner      reads for listings, verification and other nodes' maintenance
///             /expiry       turns expired values into tombstones
///             /hints        writes kept for nodes that are down
///             /anti-entropy compares hash trees with the other owners, repairs differences
///             /reaper       removes tombstones that all primaries hold
///             /transfers    fills partitions that a plan assigns to the node or that have a gap, and serves them to others
///             /hand-off     drops data that the node no longer owns, once all owners have it
///             /refill       reports the store's gaps, and finds out whether it is an old copy
///             /links        replicates to and from other data centres
///             /feeds        serves the polls and reads of feed consumers
///             /feed-keeper  builds the feed indexes, and measures the age of their tombstones
///             /indexes      follows the feeds for this node's share of the declared indexes
///             /upkeep       compacts the store and reports bucket sizes, for an operator
///             /old-records  guards, counts, restores and discards the records that an old store has set aside
///             /two-winners  counts the linearizable keys that a disk of another cluster has given a second value
///             /stop-leases  grants the leases that keep two nodes from stopping at once
///             /snapshots    fixes what the store holds, for a backup that reads it
/// /system/receptionist      the entry point for clients
/// </code>
/// A failed actor is restarted. An actor that cannot start, keeps failing, or stops ends the node with one log line
/// (docs/decisions/akka.md).
/// </summary>
internal sealed class NodeActor : UntypedActor, IWithTimers
{
    private const int RoundsToTell = 5;
    private static readonly TimeSpan GaugesInterval = TimeSpan.FromSeconds(1);
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly Member _self;
    private readonly IActorRef _receptionist;
    private readonly TimeSpan _startedAt;
    private readonly BackgroundPace _pace;
    private readonly PeerTraffic _traffic = new();
    private readonly RequestMeter _requests = new();
    private readonly NodeGauges _gauges;
    private readonly ActorFailures _failures;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StoreFailures _storeFailures;
    private readonly StoreDamage _storeDamage;
    private readonly WarningBoard _siblingWarnings = new();
    private readonly LossRecord _losses;
    private readonly string? _memoryWarning;
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);
    private IActorRef[] _coordinators = [];
    private ViewChanged? _last;
    private ClockMeasured _clock = new(0, IsOff: false);
    private NodeWarnings _warnings = NodeWarnings.None;
    private TwoWinnersCounted? _twoWinners;
    private string _http = "";
    private RollbackWatch? _rollbacks;

    public NodeActor(DynamoSettings settings, IStorageEngine engine, Member self, IActorRef receptionist, Func<IdleProcessors> processors)
    {
        _settings = settings;
        _engine = engine;
        _self = self;
        _receptionist = receptionist;
        _pace = new BackgroundPace(settings.Background.TargetLatency, settings.Background.Rate, processors);
        _gauges = new NodeGauges(engine, _requests, Remoting.InFlightBudget.Of(Context.System));
        _failures = new ActorFailures(self.Id);
        _storeFailures = new StoreFailures(_log);
        _storeDamage = new StoreDamage(self.Id, _log);
        _losses = new LossRecord(self.Id, engine, _log);
        _memoryWarning = StatusWarnings.OfMemory(settings);
        _startedAt = Context.System.Scheduler.MonotonicClock;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private NodeMode Mode => _mode.Value;

    private static long NowMs => (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, Member self, IActorRef receptionist, Func<IdleProcessors> processors) =>
        Akka.Actor.Props.Create(() => new NodeActor(settings, engine, self, receptionist, processors));

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        -1, -1, cause => OnFailed(Sender, cause), loggingEnabled: false);

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("gauges", GaugesDue.Instance, GaugesInterval);
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        try
        {
            StartActors();
        }
        catch (Exception e)
        {
            Fail(_failures.Broke(Self, e), e);
            throw;
        }
    }

    protected override void PostStop()
    {
        _gauges.Dispose();
        MoveDeadLetters(from: Self, to: _receptionist);
    }

    // A restart would restart all children too, and the message in hand would be lost.
    protected override void PreRestart(Exception reason, object message)
    {
        Fail(_failures.Broke(Self, reason), reason);
        base.PreRestart(reason, message);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: OnView(changed); break;
            case ClockMeasured measured: _clock = measured; break;
            case Expelled expelled: OnExpelled(expelled); break;
            case NodeWarnings warnings: _warnings = warnings; break;
            case MismatchedPeers: TellWriters(message); break;
            case ManySiblings many:
                _siblingWarnings.Raise(many.Bucket, StatusWarnings.Of(many), NowMs + StatusWarnings.SiblingsShownMs);
                break;
            case TwoWinnersCounted counted: _twoWinners = counted; break;
            case StoreReport report: OnStoreReport(report.Done); break;
            case DamagedRecord damaged: _storeDamage.Note(damaged); break;
            case StoreIsOld old: RenewStore(old.State); break;
            case StoreRenewed:
                Context.Stop(Context.Unwatch(Sender));
                _mode.On(ModeEvent.RenewalEnded);
                StartActors();
                MoveDeadLetters(from: _receptionist, to: Self);
                break;
            case DeadLetter letter: Redeliver(letter); break;
            case StoreNotRenewed failed: Fail(failed.Reason, null); break;
            case NodeGone gone: CoordinatedShutdown.Get(Context.System).Run(gone); break;
            case StatusRequest: Sender.Tell(Status()); break;
            case TopRequest:
                Sender.Tell(
                    new TopReport(AccessControl.Of(Context.System).Top.Read(Context.System.Scheduler.MonotonicClock)));
                break;
            case GaugesDue:
                _pace.Tick();
                _siblingWarnings.Tick(NowMs);
                if (_last is { } last) _gauges.Take(Status(), last.View, Copies(last.View));
                break;
            case LinksMeasured links: _gauges.Links = links; break;
            case DisassociatedEvent closed:
                RecentClients.Of(Context.System).Disconnected(closed.RemoteAddress, Context.System.Scheduler.MonotonicClock);
                break;
            case StopDelayed: _mode.On(ModeEvent.StopDelayed); break;
            case StopRequest: OnStopRequest(); break;
            case BeginHandoff:
                _mode.On(ModeEvent.HandOffBegan);
                Context.Child(Named(NodePaths.Replica)).Forward(message);
                break;
            case ServesHttp serves: _http = serves.Address; break;
            case ChangeState: Context.Child(NodePaths.Gossiper).Forward(message); break;
            case PartitionReceived or HandedAllOff or BucketMoved: Context.Child(NodePaths.Gossiper).Tell(message); break;
            case PartitionLags: Context.Child(Named(NodePaths.Transfers)).Tell(message); break;
            case MoveRateRaised:
                foreach (var job in (string[])[NodePaths.Transfers, NodePaths.HandOff, NodePaths.Hints, NodePaths.AntiEntropy])
                    Context.Child(Named(job)).Tell(message);
                break;
            case DrainRequest drain: OnDrain(drain); break;
            case ReceptionistRestarted restarted: OnRestarted(Sender, restarted.Cause); break;
            case Terminated ended: Fail(_failures.Stopped(ended.ActorRef), null); break;
            default: Unhandled(message); break;
        }
    }

    private void OnStoreReport(StoreDone done)
    {
        _storeFailures.Note(done, Context.System.Scheduler.MonotonicClock);
        if (done.Failure is not null) TellWriters(ReportNextStored.Instance);
    }

    private void TellWriters(object message)
    {
        foreach (var writer in new[] { NodePaths.Replica, NodePaths.Hints }) Context.Child(Named(writer)).Tell(message);
    }

    // ---- children

    private void StartActors()
    {
        var (hintsUnderWay, holds) = (new HintsUnderWay(), new ReapingHolds());
        var reads = ReplicaReader.Props(_self.Id, _engine, hintsUnderWay, _settings.Limits.BatchBytes);
        var sizing = NodeSizing.Of(_settings);
        var readers = Enumerable.Range(1, sizing.Readers)
            .Select(i => Start(i == 1 ? NodePaths.Reader : $"{NodePaths.Reader}{i}", NearStore(reads))).ToArray();
        var scanner = Start(NodePaths.Scanner, NearStore(
            ReplicaReader.Props(_self.Id, _engine, hintsUnderWay, _settings.Limits.BatchBytes, isWitness: false, holds)));
        var expiry = Start(NodePaths.Expiry, NearStore(ExpiryActor.Props(_settings, _engine)));
        var replica = Start(NodePaths.Replica, StorageReplica.Props(
            _self.Id, _engine, readers, scanner, _settings.Limits.BatchBytes, _settings.Request.Timeout,
            sharesCachedReads: sizing.Coordinators > 1)
                .WithDispatcher(WireConfig.Dispatcher));
        var hints = Start(NodePaths.Hints, NearStore(HintBuffer.Props(_settings, _engine, hintsUnderWay, _pace), WireConfig.Dispatcher));
        StartCoordinators(new NodeServices(_settings, replica, hints, _pace, _traffic, _requests)
        {
            Gaps = () => _engine.Gaps,
            HasSlowReads = () => _engine.HasSlowReads,
            ProbeCommit = key => _engine.WriteAsync([new ProbeCommit(new RecordKey(key))]),
            WasIncomplete = !_engine.Gaps.IsEmpty,
        });
        var antiEntropy = Start(NodePaths.AntiEntropy, NearStore(AntiEntropyActor.Props(_settings, _engine, replica, _pace)));
        var reaper = Start(NodePaths.Reaper, NearStore(ReaperActor.Props(_settings, _engine, _pace)));
        var transfers = Start(NodePaths.Transfers,
            NearStore(TransferActor.Props(_settings, _engine, replica, antiEntropy, _pace, _losses)));
        var handOff = Start(NodePaths.HandOff, NearStore(HandOffActor.Props(_settings, _engine, _pace)));
        _rollbacks = new RollbackWatch(_self.Id, _engine, former: _rollbacks);
        var refill = Start(NodePaths.Refill, CompletenessActor.Props(_settings, _engine, _losses, _rollbacks));
        var oldRecords = Start("old-records", NearStore(OldRecordsActor.Props(_settings, _engine, _losses, _pace)));
        Start(NodePaths.Upkeep, NearStore(UpkeepActor.Props(_engine, _pace, oldRecords)));
        var twoWinners = Start("two-winners", NearStore(TwoWinnersActor.Props(_engine, _pace)));
        Start(NodePaths.StopLeases, NearStore(
            StopLeaseActor.Props(_engine, Context.System.Scheduler.Now.ToUnixTimeMilliseconds(), NowMs)));
        var snapshots = Start(NodePaths.Snapshots, NearStore(
            SnapshotActor.Props(
                _self.Id, _settings.Bucket, _engine, _losses, holds, _pace, _settings.Limits.BatchBytes, _settings.Clock.MaxSkew)));
        var feeds = Start(NodePaths.Feeds, NearStore(FeedActor.Props(_settings, _engine, replica)));
        var feedKeeper = Start(
            NodePaths.FeedKeeper, NearStore(FeedKeeper.Props(_settings, _engine, _pace, [scanner, reaper, feeds])));
        var indexes = Start(NodePaths.Indexes, IndexKeeper.Props(_settings, _self.Address, _pace));
        var links = Context.Watch(
            Context.ActorOf(NearStore(LinkActor.Props(_settings, _engine, hintsUnderWay, _pace, _losses)), NodePaths.Links));
        var random = _settings.RandomSeed == 0 ? new Random() : new Random(_settings.RandomSeed);
        ImmutableArray<IActorRef> listeners =
        [
            Self, .. _coordinators, replica, scanner, expiry, hints, antiEntropy, reaper, transfers, handOff,
            snapshots, refill, links, feeds, feedKeeper, indexes, oldRecords, twoWinners, _receptionist,
        ];
        Context.Watch(Context.ActorOf(
            Gossiper.Props(_settings, _self, _engine, random, _traffic, listeners)
                .WithDispatcher(NodeDispatchers.Gossip),
            NodePaths.Gossiper));
        Context.Watch(_receptionist);
    }

    // The actors hold records of the old store in memory, so all of them stop.
    private void RenewStore(ClusterState state)
    {
        _mode.On(ModeEvent.RenewalBegan);
        IActorRef[] children = [.. Context.GetChildren()];
        foreach (var child in children) Context.Stop(Context.Unwatch(child));
        (_last, _coordinators, _warnings) = (null, [], NodeWarnings.None);
        var clock = Context.System.Scheduler;
        var deletes = RecentDeletes.Of(
            state, clock.Now.ToUnixTimeMilliseconds(), clock.MonotonicClock - _startedAt, _settings.Tombstones.Grace);
        Start("old-store", NearStore(OldStoreActor.Props(_settings, _engine, state, deletes, children)));
    }

    // Akka.Remote caches the actor of a path, and keeps delivering to a stopped child although it has a successor.
    private void Redeliver(DeadLetter letter)
    {
        if (letter is { Message: IWireMessage, Recipient: var former } && former.HasMailbox()
            && Self.Path.Equals(former.Path.Parent)
            && Context.Child(former.Path.Name) is not Nobody and var successor && !successor.Equals(former))
            successor.Tell(letter.Message, letter.Sender);
        else if (letter.Message is ClientBatch) _receptionist.Tell(letter);
    }

    // Only one actor may get the dead letters, or a put would be both refused and carried out.
    private static void MoveDeadLetters(IActorRef from, IActorRef to)
    {
        Context.System.EventStream.Unsubscribe(from, typeof(DeadLetter));
        Context.System.EventStream.Subscribe(to, typeof(DeadLetter));
    }

    // The coordinators of puts run on the threads that receive their messages. The others get reads only while those are
    // behind, and run on the thread pool, so that the receiving thread can go on.
    private void StartCoordinators(NodeServices node)
    {
        var count = _settings.Request.Coordinators;
        if (count == 1)
        {
            _coordinators = [StartEntry(CoordinatorActor.Props(node))];
            return;
        }
        _coordinators = [.. Enumerable.Range(0, count).Select(StartBehindRouter)];
        StartEntry(CoordinatorRouter.Props(_coordinators, node.Routing));

        IActorRef StartBehindRouter(int index)
        {
            var dispatcher = index < node.Routing.PutCoordinators ? NodeDispatchers.Requests : Dispatchers.DefaultDispatcherId;
            return Start($"{NodePaths.Coordinator}{index + 1}", CoordinatorActor.Props(node, index).WithDispatcher(dispatcher));
        }

        IActorRef StartEntry(Props props) => Start(NodePaths.Coordinator, props.WithDispatcher(WireConfig.Dispatcher));
    }

    private IActorRef Start(string actor, Props props) => Context.Watch(Context.ActorOf(props, Named(actor)));

    // Actors that may block on a disk must not delay remoting or gossip; the memory engine never blocks.
    private Props NearStore(Props actor, string inMemory = Dispatchers.DefaultDispatcherId) =>
        actor.WithDispatcher(_settings.Storage.Engine == "memory" ? inMemory : NodeDispatchers.Store);

    private Directive OnFailed(IActorRef actor, Exception cause)
    {
        // The store reports an outage of its disk, and recovers from it. Ending the node would not help.
        if (cause is StoreException { IsOfDisk: true })
        {
            Brief(actor);
            return Directive.Restart;
        }
        if (_failures.Judge(actor, cause, Context.System.Scheduler.MonotonicClock) is { } words)
        {
            Fail(words, cause);
            return Directive.Stop;
        }
        Brief(actor);
        _log.Error(cause, "{0} failed and is restarted", actor.Path.Name);
        return Directive.Restart;
    }

    // Akka.NET's guardian has already restarted the receptionist and logged the cause.
    private void OnRestarted(IActorRef receptionist, Exception cause)
    {
        if (_failures.Judge(receptionist, cause, Context.System.Scheduler.MonotonicClock) is { } words) Fail(words, cause);
        else Brief(receptionist);
    }

    // A restarted actor has lost the state that only this one holds. A failed child's mailbox is suspended, so these messages precede all later ones.
    private void Brief(IActorRef actor)
    {
        if (_last is { } last && actor.Path.Name != NodePaths.Gossiper) actor.Tell(last);
    }

    private void Fail(string words, Exception? cause)
    {
        if (Mode.HasFailed) return;
        _mode.On(ModeEvent.Failed);
        _log.Error(cause?.GetBaseException(), "{0}", words);
        CoordinatedShutdown.Get(Context.System).Run(new NodeFailed(words));
    }

    private string Named(string actor) => NodePaths.NameOf(actor, _self.Id);

    private void OnView(ViewChanged changed)
    {
        var state = changed.View.State;
        if (StatusWarnings.OfPossibleLoss(state) is { } loss && loss != StatusWarnings.OfPossibleLoss(_last?.View.State))
            _log.Error("{0}", loss);
        _last = changed;
        _losses.Use(state);
        if (state.Members.GetValueOrDefault(_self.Id)?.Status == MemberStatus.Left) return;
        // The plan that removed this node may have lost to another one.
        if (!state.IsGoneForGood(_self.Id)) Timers.Cancel("gone");
        else
            End(
                $"node {_self.Id} was removed from cluster {_settings.Cluster.Name} and cannot come back under this name: start it with another name and an empty data-dir, and join it",
                isExpelled: true);
    }

    // A node that has left stays up until a peer refuses its gossip for that reason: only then do others know that it left.
    private void OnExpelled(Expelled expelled)
    {
        var hasLeft = _last?.View.State.Members.GetValueOrDefault(_self.Id)?.Status == MemberStatus.Left;
        var records = _engine.Figures.Keys + _engine.Figures.Hints;
        var left = $"node {_self.Id} has left cluster {_settings.Cluster.Name}";
        if (!hasLeft) CoordinatedShutdown.Get(Context.System).Run(new NodeGone(expelled.Reason, isExpelled: true));
        else if (records == 0) End($"{left}: handoff is complete", isExpelled: false);
        else End($"{left}, but its store has {records} records that it has not handed off: see 'dynamo admin salvage'", isExpelled: true);
    }

    // A few rounds later, so that gossip can reach the nodes that do not know yet.
    private void End(string words, bool isExpelled)
    {
        if (!Timers.IsTimerActive("gone")) Timers.StartSingleTimer("gone", new NodeGone(words, isExpelled), RoundsToTell * _settings.Gossip.Interval);
    }

    private void OnDrain(DrainRequest drain)
    {
        ChangeDrain(drain.IsOn ? ModeEvent.DrainOn : ModeEvent.DrainOff);
        var isOn = Mode.SeemsDrained;
        CountInFlightAsync().PipeTo(Sender, success: inFlight => new DrainState(isOn, inFlight, _engine.Figures.Hints));
    }

    private void OnStopRequest()
    {
        ChangeDrain(ModeEvent.StopBegan);
        var owners = Mode.RenewsStore || _last is null ? null : new Placement(_last.View, _settings.Bucket);
        CountInFlightAsync().PipeTo(Sender, success: inFlight => new StopProgress(inFlight, owners));
    }

    private void ChangeDrain(ModeEvent happened)
    {
        var wasDrained = Mode.IsDrained;
        _mode.On(happened);
        // Who drains a node asks again until it is done.
        if (Mode.IsDrained == wasDrained) return;
        var change = new DrainRequest(Mode.IsDrained);
        ChangeLog.Add(Context.System, _log, Sender, change, change);
    }

    private async Task<int> CountInFlightAsync()
    {
        var request = new CoordinatorActor.CountInFlight();
        var counts = await Task.WhenAll(_coordinators.Select(actor => actor.Ask<int>(request, _settings.Request.Timeout)));
        return counts.Sum();
    }

    private Completeness Copies(ClusterView view) => new(view, _settings.Bucket, _engine.Gaps) { Losses = _losses.UpToN };

    private NodeStatus Status()
    {
        var figures = _engine.Figures;
        var pace = _pace.Now;
        var uptime = Context.System.Scheduler.MonotonicClock - _startedAt;
        var hasHungDisk = HungDisks.IsHung(_engine.CommitAge, _settings.Request.Timeout);
        string?[] warnings =
        [
            .. _warnings.All, .. _siblingWarnings.All, .. _gauges.Links.Warnings, _engine.Warning, _storeDamage.Warning,
            hasHungDisk ? HungDisks.WarningOf(_self.Id) : null,
            StatusWarnings.OfHints(figures, _settings), StatusWarnings.OfMoves(_last?.View),
            StatusWarnings.OfRefills(_last is null ? null : Copies(_last.View)), StatusWarnings.OfLosses(_losses.UpToN),
            StatusWarnings.OfSetAside(_self.Id, _engine.SetAside, _last?.View.State),
            StatusWarnings.OfPossibleLoss(_last?.View.State),
            StatusWarnings.OfFounders(_last?.View.State), StatusWarnings.OfZones(_last?.View.State, _settings),
            StatusWarnings.OfPlan(_last?.View), _memoryWarning,
            .. _last is null ? [] : LinearizableSwitch.Warnings(_last.View.State),
            .. _last is null ? [] : WithheldOptions.Warnings(_last.View.State),
            .. StatusWarnings.OfTwoWinners(_twoWinners),
            .. AccessWarnings.Of(Context.System, _last?.View.State, _settings.Cluster.Name),
            .. CertificateWarnings.OfExpiry(Context.System),
        ];
        return new NodeStatus(
            _self.Id, ProductVersion.Text, Environment.ProcessId, (long)uptime.TotalMilliseconds, _engine.Name,
            _last is { View: { IsInDoubt: false } view } ? view.Ring.Epoch : 0, _last?.View.State.Members.Count ?? 0, _last?.StateHash ?? 0, [.. _last?.View.Unreachable.Order() ?? Enumerable.Empty<Core.Ring.NodeId>()],
            figures.Keys, figures.Bytes, figures.Hints, pace.Share, pace.P99Ms, Mode.SeemsDrained, _clock.LeadMs, _clock.IsOff, _engine.Failure ?? _engine.Space.Refusal ?? "")
        {
            Warnings = [.. warnings.OfType<string>()],
            Conditions = _warnings.Conditions | (hasHungDisk ? NodeConditions.HasHungDisk : NodeConditions.None),
            Requests = _requests.Now,
            Http = _http,
        };
    }

    private sealed record GaugesDue
    {
        public static readonly GaugesDue Instance = new();
    }
}
