using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Membership and failure detection (section 4.8 of the paper): a push-pull round with a random peer each interval, heartbeats, and this node's opinion of
/// which peers are down. Sends <see cref="ViewChanged"/> to the node's other actors on each change. The rules are in Core/Membership and Core/FailureDetection.
/// </summary>
public sealed class Gossiper : UntypedActor, IWithTimers, PeerAdmission.INode
{
    private readonly DynamoSettings _settings;
    private readonly ImmutableArray<IActorRef> _listeners;
    private readonly StateSaver _saver;
    private readonly Detection _detection;
    private readonly GossipRounds _rounds;
    private readonly GossipExchange _exchange;
    private readonly Founding _founding;
    private readonly PeerAdmission _admission;
    private readonly NewStore _newStore;
    private readonly Clocks _clocks;
    private readonly Random _random;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Member _self;
    private ClusterView _view;
    private ulong _hash;
    private Opinions _published = Opinions.None;
    private bool _isDraining;

    public Gossiper(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic, ImmutableArray<IActorRef> listeners)
    {
        _settings = settings;
        _saver = new StateSaver(engine, Self, _log);
        _random = random;
        _listeners = listeners;
        var saved = SavedState.Load(engine, settings);
        var past = saved.Members.GetValueOrDefault(self.Id);
        _self = past is null ? self : self.After(past);
        _view = new ClusterView(self.Id, saved.With(_self), []);
        var gossip = settings.Gossip;
        _detection = new Detection(this, _self, gossip, traffic, random, Context.System, _log);
        _rounds = new GossipRounds(gossip.Interval, settings.Cluster.Seeds, random);
        // Marks, suspicions and the state difference share one message.
        _exchange = new GossipExchange(markBytes: gossip.MaxMessageBytes / 4, differenceBytes: gossip.MaxMessageBytes / 2, isNew: past is null);
        _founding = new Founding(settings.Cluster.Founders, settings.Partitions, settings.Bucket.Quorum.N, settings.Cluster.Seeds.Any(seed => seed != self.Address));
        _admission = new PeerAdmission(this, settings, past, random, Context, _log);
        _newStore = new NewStore(engine, isRestart: past is not null);
        _clocks = new Clocks(self.Id, settings.Clock, Context.System.Scheduler, Context.Parent, _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    ClusterState Detection.INode.State => _view.State;

    Origin Detection.INode.Origin => Origin;

    Member PeerAdmission.INode.Self => _self;

    long PeerAdmission.INode.NowMs => _detection.NowMs;

    private Origin Origin => _admission.OriginOf(_self);

    public static Props Props(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic, ImmutableArray<IActorRef> listeners) =>
        Akka.Actor.Props.Create(() => new Gossiper(settings, self, engine, random, traffic, listeners));

    protected override void PreStart()
    {
        if (!_admission.IsHeld) Begin();
        OnTick();
    }

    private void Begin()
    {
        Adopt(_view.State);
        Publish();
        Timers.StartPeriodicTimer("round", Due.Round, TimeSpan.Zero, _settings.Gossip.Interval);
        Timers.StartPeriodicTimer("beat", Due.Beat, TimeSpan.Zero, _settings.Gossip.HeartbeatInterval);
    }

    protected override void OnReceive(object message)
    {
        var wasReturning = _admission.IsReturning;
        _detection.Begin();
        _admission.Begin();
        // A node that may be a second one with its name tells nobody, and without a view its actors serve nobody.
        if (_admission.IsHeld && message is not (Due.Tick or Ping or Pong)) return;
        switch (message)
        {
            case Due.Round: OnRound(); break;
            case Due.Beat: _detection.Beat(); break;
            case Due.Tick: OnTick(); break;
            case IGossip gossip: OnGossip(gossip); break;
            case GossipRefused refused: _admission.OnRefused(refused); break;
            case StateSaved saved: _saver.Note(saved); break;
            case Introduce introduce: GossiperAt(introduce.To).Tell(Syn()); break;
            case ReachRequest request: _admission.CheckReach(request, Sender); break;
            case DialEnded ended: _admission.DialHasEnded(ended); break;
            // Whoever asks does so again, or asks another node.
            case StageChange or ClearChanges or CommitPlan or SetBucket or DirectoryRequest when _admission.IsReturning: break;
            case StageChange or ClearChanges or CommitPlan or SetBucket: OnChange((IWireMessage)message); break;
            case PartitionReceived received: Change(_view.State.Received(_self.Id, received.Partition, received.Epoch, received.PlanId)); break;
            case HandedAllOff: Change(_view.State.With(_self = _self with { Status = MemberStatus.Left })); break;
            case BucketMoved moved: Change(_view.State.With(moved.Bucket, moved.Move)); break;
            case DrainRequest drain: _isDraining = drain.IsOn; break;
            case DirectoryRequest request: Sender.Tell(Directories.Answer(request, _settings, _view, _hash, _isDraining)); break;
            default: Unhandled(message); break;
        }
        _detection.Settle(Sender);
        PublishOpinions();
        if (wasReturning) Publish();
        else if (_admission.IsReturning) Tell(_view with { IsInDoubt = true });
    }

    private void OnGossip(IGossip gossip)
    {
        if (!_admission.LetIn(gossip, Sender)) return;
        _detection.Hear(gossip, Sender);
        switch (gossip)
        {
            case GossipSyn syn: OnSyn(syn); break;
            case GossipAck ack: OnAnswer(ack.From, ack.Suspicions, ack.Clock); break;
            case GossipMarks marks: OnMarks(marks); break;
            case GossipDelta delta: OnDelta(delta); break;
        }
        if (gossip is GossipSyn or GossipAck or GossipMarks && _clocks.HasMoved()) Publish();
    }

    private void OnTick()
    {
        _detection.Tick();
        var wasHeld = _admission.IsHeld;
        _admission.Tick();
        if (wasHeld && !_admission.IsHeld) Begin();
        if (_admission.NextToAsk() is { } member) GossiperAt(member.Address).Tell(Syn());
        // One-shot, not periodic: ticks must not pile up behind a slow mailbox, and each one shows how late the node is.
        Timers.StartSingleTimer("tick", Due.Tick, _detection.TickInterval);
    }

    // ---- rounds

    private void OnRound()
    {
        // An actor that restarted since the last change has lost its view.
        Publish();
        _newStore.Settle(_view.State);
        _saver.RoundBegan(_view);
        _admission.RoundBegan();
        _founding.RoundBegan();
        Change(_founding.Found(_view.State, _self.Id));
        if (!_admission.IsReturning) Change(Rebalancing.Apply(_view, _settings.Bucket));
        _detection.RoundEnded(_rounds.TakeUnanswered(_detection.NowMs), Sender);
        var syn = Syn();
        foreach (var peer in _rounds.Next(_detection.Peers, _detection.Opinions.IsUnreachable, _view.State, _self.Address, _detection.NowMs)) GossiperAt(peer).Tell(syn);
    }

    private GossipSyn Syn() => new(Origin, _hash, ToTell(), _admission.Settings, _clocks.NowMs);

    private ImmutableArray<Suspicion> ToTell() => _detection.Opinions.ToTell(_settings.Gossip.MaxMessageBytes / 4, _random);

    private void OnSyn(GossipSyn syn)
    {
        _clocks.Heard(syn);
        _detection.Hear(syn.Suspicions, Sender);
        if (_admission.IsReturning)
        {
            // An answer would be taken for that of a member that serves.
            if (_admission.IsNewsFrom(syn.From.Node)) Sender.Tell(Syn());
            return;
        }
        var marks = _exchange.Answer(syn.Hash, _view.Gossiped, _hash);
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
        Meet(marks.Marks);
        OnAnswer(marks.From, marks.Suspicions, marks.Clock);
        SendDelta(marks.Marks, _exchange.OwnMarks(_view.Gossiped, marks.Marks));
    }

    private void OnDelta(GossipDelta delta)
    {
        if (delta.Marks is { } marks)
        {
            Meet(marks);
            SendDelta(marks, null);
        }
        if (delta.Difference.Members.GetValueOrDefault(_self.Id)?.Incarnation > _self.Incarnation) _newStore.MetFormerLife();
        Change(GossipExchange.Accept(_view.State, delta.From.Node, _admission.WithoutNamesake(delta.Difference)));
    }

    private void SendDelta(StateMarks theirs, StateMarks? own) =>
        Sender.Tell(new GossipDelta(Origin, _exchange.Difference(_view.Gossiped, theirs, _self.Id), own));

    private void Meet(StateMarks marks)
    {
        if (!_exchange.MeetsFormerLife(marks, _self.Id)) return;
        _newStore.MetFormerLife();
        Refute(_self.Incarnation);
    }

    // ---- state

    private void Adopt(ClusterState state)
    {
        (_self, state) = OwnMember.Adopt(_self, state, _founding);
        // With a ring the node acknowledges writes. A successor with an empty store must not take this entry for its own.
        if (_self.Incarnation == 1 && !state.Ring.To.IsNone) state = state.With(_self = OwnMember.Refute(_self, 1));
        _newStore.Settle(state);
        state = BucketMove.Track(_view.State, state, _self.Id, _settings.Bucket);
        foreach (var (bucket, _) in _view.State.OpenMoves.Where(open => state.OpenMoveOf(open.Key) is null))
            _log.Info("bucket {0}: the change of N is complete", bucket);
        _view = _view with { State = state };
        _hash = GossipDigest.HashOf(_view.Gossiped);
        _saver.Save(_view);
        _detection.StateChanged(_self);
    }

    void PeerAdmission.INode.Change(ClusterState state) => Change(state);

    private void Change(ClusterState state)
    {
        if (state.Equals(_view.State)) return;
        Adopt(state);
        Publish();
    }

    void Detection.INode.Refute(long incarnation) => Refute(incarnation);

    bool PeerAdmission.INode.IsUnreachable(NodeId peer) => _detection.Opinions.IsUnreachable(peer);

    private void Refute(long incarnation)
    {
        _self = OwnMember.Refute(_self, incarnation);
        Change(_view.State.With(_self));
    }

    // ---- operator changes, directory, listeners

    private void OnChange(IWireMessage change)
    {
        var (state, answer) = OperatorChanges.Apply(_view, _self, _settings.Bucket, change);
        Change(state);
        Sender.Tell(answer);
        ChangeLog.Add(Context.System, _log, Sender, change, answer);
    }

    private void PublishOpinions()
    {
        if (ReferenceEquals(_published, _detection.Opinions)) return;
        _published = _detection.Opinions;
        var unreachable = _published.Unreachable();
        if (unreachable.SetEquals(_view.Unreachable)) return;
        foreach (var back in _view.Unreachable.Except(unreachable).Where(n => !_view.State.IsGone(n)).Order()) _log.Info("node {0} is reachable again", back);
        _view = _view with { Unreachable = unreachable };
        Publish();
    }

    private void Publish()
    {
        if (_admission.IsHeld || _admission.IsReturning) return;
        _clocks.Use(_view);
        Tell(_view);
    }

    private void Tell(ClusterView view)
    {
        var changed = new ViewChanged(view, _hash) { Time = _clocks.Time };
        foreach (var listener in _listeners) listener.Tell(changed);
    }

    private static IActorRef GossiperAt(NodeAddress address) => NodePaths.GossiperAt(Context.System, address);

    /// <summary>Timer messages.</summary>
    private enum Due { Round, Beat, Tick }
}
