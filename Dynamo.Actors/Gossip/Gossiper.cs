using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Access;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Backup;
using Dynamo.Core.Disasters;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Gossip membership and failure detection (section 4.8 of the paper):
/// a push-pull round with a random peer each interval, heartbeats, and this node's opinion of
/// which peers are down. Sends <see cref="ViewChanged"/> to the node's other actors on each change. The rules are in Core/Gossip and Core/FailureDetection.
/// </summary>
public sealed class Gossiper : UntypedActor, IWithTimers, IGossipNode
{
    // A peer has this many probe timeouts to confirm a name or a membership.
    private const int ProbesToAnswer = 5;

    // An answer to a roll call goes to this many peers at once, and to the others with the usual rounds.
    private const int AnswerFanout = 2;
    private readonly DynamoSettings _settings;
    private readonly ImmutableArray<AgreedSetting> _agreed;
    private readonly ClusterSeal _seal;
    private readonly ImmutableArray<IActorRef> _listeners;
    private readonly StateSaver _saver;
    private readonly Detection _detection;
    private readonly GossipRounds _rounds;
    private readonly GossipExchange _exchange;
    private readonly Founding _founding;
    private readonly PeerAdmission _admission;
    private readonly OwnLifecycle _life;
    private readonly NameChecks _names;
    private readonly LevelVotes _levels;
    private readonly ReachChecks _reach;
    private readonly WarningBoard _warnings;
    private readonly Refusals _refusals;
    private readonly MismatchWatch _mismatches;
    private readonly OwnStore _store;
    private readonly ForeignPeers _foreign;
    private readonly Reconciler[] _reconcilers;
    private readonly RollCaller _rollCalls;
    private readonly SavedAddresses _addresses;
    private readonly StoreFence _fence = StoreFence.Of(Context.System);
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);
    private readonly Clocks _clocks;
    private readonly AccessControl _access = AccessControl.Of(Context.System);
    private readonly Random _random;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Member _self;
    private ClusterView _view;
    private ulong _hash;
    private Opinions _published = Opinions.None;
    private HistoryCount _publishedHistories = HistoryCount.None;

    public Gossiper(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic, ImmutableArray<IActorRef> listeners)
    {
        _settings = settings;
        _saver = new StateSaver(engine, Self, _log);
        _random = random;
        _listeners = listeners;
        _warnings = new WarningBoard(all => Context.Parent.Tell(new NodeWarnings(all)));
        _store = new OwnStore(this, self.Id, settings, engine, _warnings, Context);
        _foreign = new ForeignPeers(this, _store, _warnings, _log);
        var saved = _store.Lifecycle.Saved;
        var past = saved.Members.GetValueOrDefault(self.Id);
        _self = past is null ? self : self.After(past);
        _levels = new LevelVotes(settings.Cluster.HoldsFeatureLevel, isNew: past is null)
        {
            CoFounders = settings.Cluster.Founders.Contains(self.Id) ? [.. settings.Cluster.Founders.Except([self.Id])] : null,
        };
        _view = new ClusterView(self.Id, _levels.Start(saved).With(_self), []);
        var gossip = settings.Gossip;
        _detection = new Detection(this, _self, gossip, traffic, random, Context.System, _log);
        _rounds = new GossipRounds(gossip.Interval, settings.Cluster.Seeds, random);
        // Marks, suspicions and the state difference share one message.
        _exchange = new GossipExchange(markBytes: gossip.MaxMessageBytes / 4, differenceBytes: gossip.MaxMessageBytes / 2, isNew: past is null);
        _founding = new Founding(settings.Cluster.Founders, settings.Partitions, settings.Bucket.Quorum.N, settings.Cluster.Seeds.Any(seed => seed != self.Address))
        {
            Id = WallMs,
            LevelOf = _levels.OfFounding,
        };
        (_agreed, _seal) = (AgreedSettings.Of(settings, Context.System.Settings.Config), new ClusterSeal(settings.Cluster.Secret));
        _refusals = new Refusals(settings.Cluster.Name, _log, _warnings);
        _life = new OwnLifecycle(this, past is { IsGone: false }, (long)gossip.ProbeTimeout.TotalMilliseconds * ProbesToAnswer, random, Context);
        _names = new NameChecks(this, _life, _refusals, Context);
        _reach = ReachChecks.Of(this, Context.System, Self);
        _mismatches = new MismatchWatch(
            this, settings.Cluster.Founders, _life, _warnings, peer => GossiperAt(peer).Tell(Syn()), Context);
        _admission = new PeerAdmission(
            this, new Admission(settings.Cluster.Name, _seal, _agreed), _levels, _names, _refusals, _mismatches, _store);
        _addresses = new SavedAddresses(AdmittedPeers.Of(Context.System).Contains, _mismatches.IsOfOtherCluster)
        {
            HasFormerName = settings.Storage.Rename is not null,
            HasMoved = past?.Address != self.Address,
        };
        _reconcilers = Reconcilers.Of(settings, engine);
        _rollCalls = new RollCaller(this, settings, engine, Context, _store);
        _view = _view with { State = _store.On(new StoreEvent.Opened()) };
        _clocks = new Clocks(self.Id, settings.Clock, Context.System.Scheduler, Context.Parent, _log);
        _names.Start(past);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    ClusterState IGossipNode.State => _view.State;

    Origin IGossipNode.Origin => Origin;

    Member IGossipNode.Self => _self;

    long IGossipNode.NowMs => _detection.NowMs;

    private Origin Origin => new(
        _settings.Cluster.Name, _self.Id, _self.Incarnation, (int)_levels.Announced(_view.State),
        _seal.Of(_settings.Cluster.Name, _self.Id, _self.Incarnation));

    private ulong GossipHash => _hash ^ _view.State.Entries.Hash;

    private static long WallMs => Context.System.Scheduler.Now.ToUnixTimeMilliseconds();

    private NodeAddress? SenderAddress => PeerAdmission.AddressOf(Sender);

    private bool IsStoreOld => _store.Lifecycle.IsOld;

    // A node that may be a duplicate must not spread its entry.
    private bool IsSilent => _life.State.Phase is Phase.CheckingName or Phase.Ended;

    public static Props Props(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic, ImmutableArray<IActorRef> listeners) =>
        Akka.Actor.Props.Create(() => new Gossiper(settings, self, engine, random, traffic, listeners));

    protected override void PreStart()
    {
        if (!IsSilent) Begin();
        OnTick();
    }

    // Lifts the fences that the previous instance set.
    protected override void PostRestart(Exception reason)
    {
        _mismatches.Publish();
        base.PostRestart(reason);
    }

    private void Begin()
    {
        Adopt(_view.State);
        Publish();
        if (_settings.Cluster.HoldsFeatureLevel)
            _warnings.Raise("hold", "the feature level is held (dynamo.cluster.hold-feature-level)", long.MaxValue);
        Timers.StartPeriodicTimer("round", Due.Round, TimeSpan.Zero, _settings.Gossip.Interval);
        Timers.StartPeriodicTimer("beat", Due.Beat, TimeSpan.Zero, _settings.Gossip.HeartbeatInterval);
    }

    protected override void OnReceive(object message)
    {
        if (IsStoreOld) return;
        var wasServing = _life.IsServing;
        _detection.Begin();
        _life.DetectPause(_log);
        if (IsSilent && message is not (Due.Tick or Ping or Pong or DirectoryRequest)) return;
        switch (message)
        {
            case Due.Round: OnRound(); break;
            case Due.Beat: _detection.Beat(); break;
            case Due.Tick: OnTick(); break;
            case IGossip gossip: OnGossip(gossip); break;
            case GossipRefused refused: OnRefused(refused); break;
            case StateSaved saved: _saver.Note(saved); break;
            case AnswerSynced synced: OnAnswerSynced(synced); break;
            case Introduce introduce: GossiperAt(introduce.To).Tell(Syn()); break;
            case ReachRequest request: _reach.Begin(request, Sender, _detection.NowMs); break;
            case RefusalQuery query: Sender.Tell(new RefusalReport(_refusals.Between(query.Node, query.At))); break;
            case DialEnded ended: _reach.Dialled(ended); break;
            // Whoever asks does so again, or asks another node.
            case ChangeState or BucketStatesRequest or LastBackup or AdoptFoundings or RecoverRing when !_life.IsServing:
            case DirectoryRequest or SavedDirectoryRequest when !_life.ShowsDirectory:
                break;
            case IWireMessage order when OperatorChanges.Includes(order):
                if (_life.IsServing) OnChange(order);
                break;
            case PartitionReceived received: Change(_view.State.Received(_self.Id, received.Partition, received.Epoch, received.PlanId)); break;
            case HandedAllOff: Change(_view.State.With(_self = _self with { Status = MemberStatus.Left })); break;
            case BucketMoved moved: Change(_view.State.With(moved.Bucket, moved.Move)); break;
            case ChangeState change:
                Change(change.Apply(_view.State));
                Publish();
                Sender.Tell(change);
                break;
            case LastBackup backup: OnLastBackup(backup); break;
            case AdoptFoundings adopt: OnAdoptFoundings(adopt); break;
            case RecoverRing recover: OnRecoverRing(recover); break;
            case EnforcementQuery query: OnEnforcementQuery(query); break;
            case BucketStatesRequest request: Sender.Tell(Directories.Answer(request, _settings, _view.State)); break;
            case DirectoryRequest request: OnDirectoryRequest(request); break;
            case SavedDirectoryRequest: OnSavedDirectoryRequest(); break;
            default: Unhandled(message); break;
        }
        _detection.Settle(Sender);
        var isOutvoted = _store.IsOutvoted;
        _mismatches.NoteOutvoted(isOutvoted);
        _fence.NoteOutvoted(isOutvoted);
        PublishOpinions();
        _access.SetCurrent(Completeness.IsFormed(_view.State) && (_access.Policy.IsOpen ? _life.ShowsDirectory : _life.IsServing));
        if (_addresses.Update(_view) || !wasServing) Publish();
        if (wasServing && !_life.IsServing) Tell(_view with { IsInDoubt = true });
    }

    private void OnGossip(IGossip gossip)
    {
        if (!_admission.LetIn(gossip, Sender)) return;
        // A peer of another history cannot confirm that this node is a member.
        var isRefused = gossip is GossipDelta { Difference: var theirs } && _store.Refuses(gossip.From.Node, theirs);
        if (!isRefused) _life.Hear(gossip);
        if (gossip.From.Node != _self.Id) Change(_levels.Heard(gossip.From, _view.State));
        _detection.Hear(gossip, Sender);
        switch (gossip)
        {
            case Pong pong: _reach.Answered(pong.From.Node, pong.Number); break;
            case GossipSyn syn: OnSyn(syn); break;
            case GossipAck ack:
                _store.Agrees(ack.From.Node, SenderAddress);
                OnAnswer(ack.From, ack.Suspicions, ack.Clock);
                break;
            case GossipMarks marks: OnMarks(marks); break;
            case GossipDelta delta: OnDelta(delta); break;
        }
        if (gossip is GossipSyn or GossipAck or GossipMarks && _clocks.HasMoved()) Publish();
    }

    private void OnRefused(GossipRefused refused)
    {
        _refusals.RefusedBy(refused, _self.Id, _detection.NowMs);
        _mismatches.RefusedBy(refused, Sender);
        if (refused.Holder is { } holder) _names.OnRefused(holder);
        else if (refused.Kind == Refusal.Gone) OnGone(refused.Reason);
    }

    // The peer may be of a lost history, in which this node has left.
    private void OnGone(string reason)
    {
        if (RingRecovery.Proof(_view.State) is { } proof) Sender.Tell(new GossipDelta(Origin, proof, null));
        _life.Refused(reason);
    }

    private void OnTick()
    {
        _detection.Tick();
        var wasSilent = IsSilent;
        _names.Tick();
        _life.On(new LifeEvent.Tick());
        _reach.Tick(_detection.NowMs);
        if (_life.IsServing) _rollCalls.Tick();
        _warnings.Tick(_detection.NowMs);
        if (wasSilent && !IsSilent) Begin();
        if (_life.State.ToAsk is { } member) GossiperAt(member.Address).Tell(Syn());
        // One-shot, not periodic: ticks must not pile up behind a slow mailbox, and each one shows how late the node is.
        Timers.StartSingleTimer("tick", Due.Tick, _detection.TickInterval);
    }

    // ---- rounds

    private void OnRound()
    {
        // An actor that restarted since the last change has lost its view.
        Publish();
        Change(_store.On(new StoreEvent.Adopting()));
        _saver.RoundBegan(_view);
        _life.On(new LifeEvent.RoundBegan());
        _mismatches.RoundBegan();
        _store.RoundBegan();
        _foreign.RoundBegan();
        if (_life.IsServing) Change(_levels.Count(_view));
        if (_life.IsServing) _rollCalls.Step();
        if (_life.IsServing) _store.Step();
        if (_rollCalls.Warning is { } stalled) _warnings.Raise("reaping", stalled, long.MaxValue);
        else _warnings.Clear("reaping");
        _founding.RoundBegan();
        Change(_founding.Found(_view.State, _self.Id));
        if (_life.IsServing) Rebalance();
        if (_life.IsServing) Change(WaitingPlan.Advance(_view.State, _self.Id, _settings.Bucket));
        _detection.RoundEnded(_rounds.TakeUnanswered(_detection.NowMs), Sender);
        foreach (var seed in _rounds.TakeSilentSeeds(_view.State, _detection.NowMs)) _detection.Reconnect(seed);
        var syn = Syn();
        foreach (var peer in _rounds.Next(_detection.Peers, _detection.Opinions.IsUnreachable, _view.State, _self.Address, _detection.NowMs)) GossiperAt(peer).Tell(syn);
        foreach (var member in _store.Awaited.Concat(_levels.Unheard(_view.State)))
            GossiperAt(member.Address).Tell(syn);
        foreach (var address in _addresses.ToAsk(_view, _settings.Cluster.Seeds, _self.Address)) GossiperAt(address).Tell(syn);
    }

    // Replacing a provisional ring ends the founding, so the level is chosen first.
    private void Rebalance()
    {
        if (_view.State.Ring.IsProvisional)
        {
            if (_levels.OfFounding(_view.State) is not { } level) return;
            if (level > _view.Level) Change(_view.State.Header with { Level = level });
        }
        Change(Rebalancing.Apply(_view, _settings.Bucket));
    }

    private GossipSyn Syn() => new(Origin, GossipHash, ToTell(), _agreed.Add(_store.HistorySetting), _clocks.NowMs);

    private ImmutableArray<Suspicion> ToTell() => _detection.Opinions.ToTell(_settings.Gossip.MaxMessageBytes / 4, _random);

    private void OnSyn(GossipSyn syn)
    {
        _clocks.Heard(syn);
        _detection.Hear(syn.Suspicions, Sender);
        _store.HearSyn(syn, SenderAddress, hasEqualState: syn.Hash == GossipHash);
        var owesSyn = _foreign.HeardSyn(syn.From.Node);
        if (!_life.IsServing) owesSyn |= _life.AskedBy(syn.From.Node);
        if (owesSyn) Sender.Tell(Syn());
        // An answer would be taken for that of a member that serves.
        if (!_life.IsServing) return;
        var marks = _exchange.Answer(syn.Hash, _view.Gossiped, GossipHash);
        var clock = _clocks.Answer(syn);
        Sender.Tell(marks is null ? new GossipAck(Origin, ToTell(), clock) : new GossipMarks(Origin, marks, ToTell(), clock));
    }

    private void OnAnswer(Origin from, ImmutableArray<Suspicion> suspicions, ClockReading clock)
    {
        foreach (var third in _clocks.Heard(from.Node, clock, _view)) GossiperAt(third.Address).Tell(Syn());
        if (_rounds.Answered(from.Node)) _detection.RoundAnswered();
        _detection.Hear(suspicions, Sender);
    }

    private void OnMarks(GossipMarks marks)
    {
        Meet(marks.From.Node, marks.Marks);
        OnAnswer(marks.From, marks.Suspicions, marks.Clock);
        SendDelta(marks.Marks, _exchange.OwnMarks(_view.Gossiped, marks.Marks));
    }

    private void OnDelta(GossipDelta delta)
    {
        if (delta.Marks is { } marks)
        {
            Meet(delta.From.Node, marks);
            SendDelta(marks, null);
        }
        if (delta.Difference.Members.GetValueOrDefault(_self.Id) is { } known) HearOwnIncarnation(known.Incarnation);
        var difference = _names.WithoutNamesake(delta.Difference);
        if (_store.Merge(delta.From.Node, SenderAddress, difference) is not { } merged) return;
        Change(merged);
        if (_life.IsServing && !IsStoreOld && !delta.Difference.Entries.IsEmpty) _rollCalls.Step();
    }

    private void OnAnswerSynced(AnswerSynced synced)
    {
        if (!_rollCalls.Note(synced)) return;
        foreach (var peer in PeerChoice.Some(_detection.Peers, AnswerFanout, _detection.Opinions.IsUnreachable, _random))
            GossiperAt(peer.Address).Tell(Syn());
    }

    private void SendDelta(StateMarks theirs, StateMarks? own) =>
        Sender.Tell(new GossipDelta(Origin, _exchange.Difference(_view.Gossiped, theirs, _self.Id), own));

    private void Meet(NodeId peer, StateMarks marks)
    {
        _store.Differs(peer);
        Change(_levels.Met(marks, _view.State));
        if (!_exchange.MeetsFormerLife(marks, _self.Id)) return;
        _store.On(new StoreEvent.FormerLifeMet());
        Refute(_self.Incarnation);
    }

    // Only a former life of this node can have had a higher incarnation.
    private void HearOwnIncarnation(long incarnation)
    {
        if (incarnation > _self.Incarnation) _store.On(new StoreEvent.FormerLifeMet());
    }

    // ---- state

    private void Adopt(ClusterState state)
    {
        (_self, state) = OwnMember.Adopt(_self, state, _founding);
        if (_founding.HasFounded) _store.On(new StoreEvent.HistoryTaken());
        if (state.Level > _view.Level && !_view.Ring.IsNone) _log.Info("the feature level is now {0}", state.Level.Release());
        // With a ring the node acknowledges writes. A successor with an empty store must not take this entry for its own.
        if (_self.Incarnation == 1 && !state.Ring.To.IsNone) state = state.With(_self = OwnMember.Refute(_self, 1));
        (_self, state) = _mode.Value.EndFormerStop(_self, state);
        state = _store.On(new StoreEvent.Adopting(), state);
        foreach (var reconcile in _reconcilers) state = reconcile(_view, state);
        foreach (var (bucket, _) in _view.State.OpenMoves.Where(open => state.OpenMoveOf(open.Key) is null))
            _log.Info("bucket {0}: the change of N is complete", bucket);
        _view = _view with { State = state };
        _access.Use(state.Entries, _settings.Cluster.Name);
        // The grants decide which buckets a directory shows, so clients must fetch it again when they change.
        _access.StateHash = _hash = GossipDigest.HashOf(_view.Gossiped) ^ _access.Policy.Hash;
        _saver.Save(_view);
        _fence.Use(state);
        _detection.StateChanged(_self);
    }

    void IGossipNode.Change(ClusterState state) => Change(state);

    private void Change(ClusterHeader header)
    {
        if (header != _view.State.Header) Change(_view.State with { Header = header });
    }

    private void Change(ClusterState state)
    {
        if (IsStoreOld || state.Equals(_view.State)) return;
        _store.On(new StoreEvent.Proposed(_view.State), state);
        if (IsStoreOld) return;
        if (_view.State.Equals(state with { Entries = _view.State.Entries }) && _access.Has(state.Entries)
            && StopNotices.AreEqual(_view.State, state))
        {
            // Each answer to a roll call gets here. The next round publishes the entries.
            _view = _view with { State = state };
            _saver.SaveEntries(_view);
            _fence.Use(state);
        }
        else
        {
            Adopt(state);
            Publish();
        }
    }

    void IGossipNode.Refute(long incarnation)
    {
        HearOwnIncarnation(incarnation);
        Refute(incarnation);
    }

    bool IGossipNode.IsUnreachable(NodeId peer) => _detection.Opinions.IsUnreachable(peer);

    private void Refute(long incarnation)
    {
        _self = OwnMember.Refute(_self, incarnation);
        Change(_view.State.With(_self));
    }

    // ---- operator changes, directory, listeners

    private void OnChange(IWireMessage change)
    {
        var (state, answer) = OperatorChanges.Apply(_view, _self, _settings, change, Context.System.Scheduler.Now);
        Change(state);
        ChangeLog.Add(Context.System, _log, Sender, change, answer);
        Sender.Tell(answer);
    }

    private void OnEnforcementQuery(EnforcementQuery query)
    {
        var response = new Enforcement(
            _access.Policy.Hash, [.. AccessWarnings.ForCommands(Context.System, _view.State, _settings.Cluster.Name)]);
        if (!query.Saves) Sender.Tell(response);
        else _saver.SaveEntriesAsync(_view).PipeTo(Sender, Self, () => response, _ => response with { Hash = 0 });
    }

    private void OnDirectoryRequest(DirectoryRequest request)
    {
        RecentClients.Of(Context.System).Heard(Sender, Context.System.Scheduler.MonotonicClock);
        Sender.Tell(DirectoryFor(request));
    }

    private void OnSavedDirectoryRequest()
    {
        var directory = DirectoryFor(DirectoryRequest.Whole);
        var refusal = new AdminRefused($"node {_self.Id} cannot save the cluster's state");
        _saver.SaveAsync(_view).PipeTo(Sender, Self, () => directory, _ => refusal);
    }

    private IWireMessage DirectoryFor(DirectoryRequest request)
    {
        var (view, hash) = _addresses.Shown(_view, _hash);
        return Directories.Answer(request, _settings, view, hash, _mode.Value.IsDrained);
    }

    private void OnLastBackup(LastBackup backup)
    {
        var nowMs = WallMs;
        if (backup.AgeMs is { } ageMs) Change(BackupAge.Note(_view.State, ageMs, nowMs));
        if (backup.AgeMs is not null) ChangeLog.Add(Context.System, _log, Sender, backup, backup);
        Sender.Tell(new LastBackup(BackupAge.Of(_view.State, nowMs)));
    }

    private void OnAdoptFoundings(AdoptFoundings request)
    {
        var adopted = _view.Level < FeatureLevel.V090 ? [] : request.Ids.Take(AdoptFoundings.MaxIds).ToImmutableArray();
        Change(Lineage.Adopt(_view.State, adopted));
        Sender.Tell(new AdoptFoundings(adopted));
    }

    private void OnRecoverRing(RecoverRing request)
    {
        var state = _view.State.With(new RollCalls(_view.State).BeginRestore(request.MinEpoch, WallMs));
        Change(RingRecovery.Enrol(state, state.RingMembers, Math.Max(WallMs, request.MinEpoch)));
        Sender.Tell(new Acknowledged());
    }

    private void PublishOpinions()
    {
        var hasCounted = !ReferenceEquals(_publishedHistories, _store.Histories);
        if (ReferenceEquals(_published, _detection.Opinions) && !hasCounted) return;
        (_published, _publishedHistories) = (_detection.Opinions, _store.Histories);
        if (hasCounted) _foreign.Report();
        var refused = _publishedHistories.RefusedMembers(_view.State).Select(member => member.Id);
        var unreachable = _published.Unreachable().Union(refused);
        if (unreachable.SetEquals(_view.Unreachable)) return;
        foreach (var back in _view.Unreachable.Except(unreachable).Where(n => !_view.State.IsGone(n)).Order()) _log.Info("node {0} is reachable again", back);
        _view = _view with { Unreachable = unreachable };
        Publish();
    }

    private void Publish()
    {
        if (!_life.IsServing || IsStoreOld) return;
        _clocks.Use(_view);
        Tell(_view);
    }

    private void Tell(ClusterView view)
    {
        var (shown, hash) = _addresses.Shown(view, _hash);
        var changed = new ViewChanged(shown, hash)
        {
            Time = _clocks.Time,
            ReapableUpTo = _rollCalls.ReapableUpTo,
            Basis = _rollCalls.Basis,
        };
        foreach (var listener in _listeners) listener.Tell(changed);
    }

    private static IActorRef GossiperAt(NodeAddress address) => NodePaths.GossiperAt(Context.System, address);

    /// <summary>Timer messages.</summary>
    private enum Due { Round, Beat, Tick }
}
