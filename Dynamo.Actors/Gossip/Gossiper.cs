using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Gossip membership and failure detection (section 4.8 of the paper): a push-pull round with a random peer each
/// interval, heartbeats, and this node's opinion of which peers are down. Sends <see cref="ViewChanged"/> to the node's
/// other actors on each change. The rules are in Core/Gossip and Core/FailureDetection.
/// </summary>
internal sealed class Gossiper : UntypedActor, IWithTimers, IGossipNode
{
    // A peer has this many probe timeouts to confirm a name or a membership.
    private const int ProbesToAnswer = 5;

    // An answer to a roll call goes to this many peers at once, and to the others with the usual rounds.
    private const int AnswerFanout = 2;

    private readonly DynamoSettings _settings;
    private readonly Random _random;

    // This node.
    private readonly OwnState _own;
    private readonly OwnStore _store;
    private readonly OwnLifecycle _life;
    private readonly WarningBoard _warnings;

    // Which peers it gossips with.
    private readonly PeerAdmission _admission;
    private readonly NameChecks _names;
    private readonly MismatchWatch _mismatches;
    private readonly ForeignPeers _foreign;
    private readonly SavedAddresses _addresses;

    // The rounds, and what the node learns from them.
    private readonly GossipRounds _rounds;
    private readonly GossipMessages _messages;
    private readonly Detection _detection;
    private readonly UnreachablePeers _unreachable;
    private readonly LevelVotes _levels;
    private readonly Clocks _clocks;
    private readonly RollCaller _rollCalls;

    // The other users of the state, which run in this actor's turns.
    private readonly ClusterUpkeep _upkeep;
    private readonly ViewPublisher _publisher;
    private readonly DirectoryRequests _directory;
    private readonly AdminCommands _admin;

    public Gossiper(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic,
        ImmutableArray<IActorRef> listeners)
    {
        var (system, log) = (Context.System, Context.GetLogger());
        _settings = settings;
        _random = random;
        _warnings = new WarningBoard(all => Context.Parent.Tell(new NodeWarnings(all)));
        _store = new OwnStore(this, self.Id, settings, engine, _warnings, Context);

        var saved = _store.Lifecycle.Saved;
        var past = saved.Members.GetValueOrDefault(self.Id);
        var isNew = past is null;
        var member = past is null ? self : self.After(past);
        _levels = LevelVotesOf(settings, self, isNew);
        var founding = FoundingOf(settings, self, _levels);
        var first = _levels.Start(saved).With(member);
        _own = new OwnState(member, first, settings, engine, _store, founding, OnAdopted, Context);

        _detection = new Detection(this, member, settings.Gossip, traffic, random, system, log);
        _rounds = new GossipRounds(settings.Gossip.Interval, settings.Cluster.Seeds, random);
        _clocks = new Clocks(self.Id, settings.Clock, system.Scheduler, Context.Parent, log);
        _messages = new GossipMessages(
            _own, _store, _levels, _detection, _clocks, settings, system.Settings.Config, random, isNew);
        _rollCalls = new RollCaller(this, settings, engine, Context, _store);

        var refusals = new Refusals(settings.Cluster.Name, log, _warnings);
        var answerTimeoutMs = (long)settings.Gossip.ProbeTimeout.TotalMilliseconds * ProbesToAnswer;
        _life = new OwnLifecycle(this, wasMember: past is { IsGone: false }, answerTimeoutMs, random, Context);
        _names = new NameChecks(this, _life, refusals, Context);
        _mismatches = new MismatchWatch(this, settings.Cluster.Founders, _life, _warnings, SendSyn, Context);
        _admission = new PeerAdmission(
            this, _messages.NewAdmission(), _levels, _names, refusals, _mismatches, _store, _life);
        _foreign = new ForeignPeers(this, _store, _warnings, log);
        _unreachable = new UnreachablePeers(_own, _detection, _store, _foreign, log);
        _addresses = new SavedAddresses(AdmittedPeers.Of(system).Contains, _mismatches.IsOfOtherCluster)
        {
            HasFormerName = settings.Storage.Rename is not null,
            HasMoved = past?.Address != self.Address,
        };

        _upkeep = new ClusterUpkeep(_own, _life, _store, _levels, founding, _rollCalls, settings, _warnings);
        _publisher = new ViewPublisher(_own, _life, _addresses, _clocks, _rollCalls, listeners, system);
        _directory = new DirectoryRequests(_own, _life, _addresses, settings, Context);
        _admin = new AdminCommands(this, _own, _life, refusals, settings, Context);

        _own.Open();
        _names.Start(past);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    ClusterState IGossipNode.State => _own.State;

    Origin IGossipNode.Origin => _messages.Origin;

    Member IGossipNode.Self => _own.Self;

    long IGossipNode.NowMs => _detection.NowMs;

    private NodeAddress? SenderAddress => PeerAdmission.AddressOf(Sender);

    // A node that may be a duplicate must not spread its entry.
    private bool IsSilent => _life.State.Phase is Phase.CheckingName or Phase.Ended;

    public static Props Props(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic,
        ImmutableArray<IActorRef> listeners) =>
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
        _own.Begin();
        if (_settings.Cluster.HoldsFeatureLevel)
            _warnings.Raise("hold", "the feature level is held (dynamo.cluster.hold-feature-level)", long.MaxValue);
        Timers.StartPeriodicTimer("round", Due.Round, TimeSpan.Zero, _settings.Gossip.Interval);
        Timers.StartPeriodicTimer("beat", Due.Beat, TimeSpan.Zero, _settings.Gossip.HeartbeatInterval);
    }

    protected override void OnReceive(object message)
    {
        if (_own.IsStoreOld) return;
        var wasServing = _life.IsServing;
        _detection.Begin();
        _life.DetectPause();
        if (IsSilent && message is not (Due.Tick or Ping or Pong or DirectoryRequest)) return;
        switch (message)
        {
            case Due.Round: OnRound(); break;
            case Due.Beat: _detection.Beat(); break;
            case Due.Tick: OnTick(); break;

            case IGossip gossip: OnGossip(gossip); break;
            case GossipRefused refused: OnRefused(refused); break;
            case Introduce introduce: SendSyn(introduce.To); break;

            case ChangeState change: OnChangeState(change); break;
            case PartitionReceived received: OnPartitionReceived(received); break;
            case BucketMoved moved: _own.Change(_own.State.With(moved.Bucket, moved.Move)); break;
            case HandedAllOff: _own.MarkLeft(); break;
            case StateSaved saved: _own.Saver.Note(saved); break;
            case AnswerSynced synced: OnAnswerSynced(synced); break;

            case DirectoryRequest request: _directory.OnDirectory(request, Sender); break;
            case SavedDirectoryRequest: _directory.OnSavedDirectory(Sender); break;
            case BucketStatesRequest request: _directory.OnBucketStates(request, Sender); break;
            // The administrator's commands, such as the plan and the commit of a ring change.
            default:
                if (!_admin.TryHandle(message, Sender)) Unhandled(message);
                break;
        }
        EndTurn(wasServing);
    }

    // Any message may have changed which peers are down, and whether this node serves.
    private void EndTurn(bool wasServing)
    {
        _detection.Settle(Sender);
        SuspendServiceIfOutvoted();
        if (_unreachable.Update()) _publisher.Publish();
        _publisher.NoteWhetherGrantsAreCurrent();
        _publisher.PublishServiceChange(wasServing);
    }

    private void SuspendServiceIfOutvoted()
    {
        var isOutvoted = _store.IsOutvoted;
        _mismatches.NoteOutvoted(isOutvoted);
        _publisher.NoteOutvoted(isOutvoted);
    }

    // ---- timers

    private void OnTick()
    {
        _detection.Tick();
        var wasSilent = IsSilent;
        _names.Tick();
        _life.On(new LifeEvent.Tick());
        _admin.Tick();
        if (_life.IsServing) _rollCalls.Tick();
        _warnings.Tick(_detection.NowMs);
        if (wasSilent && !IsSilent) Begin();
        if (_life.State.ToAsk is { } member) SendSyn(member.Address);
        // One-shot, not periodic: ticks must not pile up behind a slow mailbox, and each one shows how late the node is.
        Timers.StartSingleTimer("tick", Due.Tick, _detection.TickInterval);
    }

    private void OnRound()
    {
        // An actor that restarted since the last change has lost its view.
        _publisher.Publish();
        _own.RoundBegan();
        _life.On(new LifeEvent.RoundBegan());
        _mismatches.RoundBegan();
        _store.RoundBegan();
        _foreign.RoundBegan();
        _upkeep.RoundBegan();
        NoteSilentPeers();
        SendRoundSyns();
    }

    private void NoteSilentPeers()
    {
        _detection.RoundEnded(_rounds.TakeUnanswered(_detection.NowMs), Sender);
        foreach (var seed in _rounds.TakeSilentSeeds(_own.State, _detection.NowMs)) _detection.Reconnect(seed);
    }

    private void SendRoundSyns()
    {
        var syn = _messages.Syn();
        var self = _own.Self.Address;
        var chosen = _rounds.Next(_detection.Peers, _detection.Opinions.IsUnreachable, _own.State, self, _detection.NowMs);
        var awaited = _store.Awaited.Concat(_levels.Unheard(_own.State)).Select(member => member.Address);
        var inDoubt = _addresses.ToAsk(_own.View, _settings.Cluster.Seeds, self);
        foreach (var address in chosen.Concat(awaited).Concat(inDoubt)) GossiperAt(address).Tell(syn);
    }

    private void SendSyn(NodeAddress to) => GossiperAt(to).Tell(_messages.Syn());

    // ---- messages from peers, in the order of a round

    private void OnGossip(IGossip gossip)
    {
        if (!_admission.LetIn(gossip, Sender)) return;
        NoteSender(gossip);
        switch (gossip)
        {
            case GossipSyn syn: OnSyn(syn); break;
            case GossipAck ack: OnAck(ack); break;
            case GossipMarks marks: OnMarks(marks); break;
            case GossipDelta delta: OnDelta(delta); break;
            case Pong pong: _admin.OnPong(pong); break;
        }
        if (gossip is GossipSyn or GossipAck or GossipMarks && _clocks.HasMoved()) _publisher.Publish();
    }

    // Failure detection also handles its own messages here: heartbeats, pings and suspicions.
    private void NoteSender(IGossip gossip)
    {
        // A peer of another history cannot confirm that this node is a member.
        var isRefused = gossip is GossipDelta delta && _store.Refuses(gossip.From.Node, delta.Difference);
        if (!isRefused) _life.Hear(gossip);
        if (gossip.From.Node != _own.Self.Id) _own.Change(_levels.Heard(gossip.From, _own.State));
        _detection.Hear(gossip, Sender);
    }

    private void OnSyn(GossipSyn syn)
    {
        _clocks.Heard(syn);
        _detection.Hear(syn.Suspicions, Sender);
        _store.HearSyn(syn, SenderAddress, hasEqualState: syn.Hash == _own.GossipHash);
        var owesSyn = _foreign.HeardSyn(syn.From.Node);
        if (!_life.IsServing) owesSyn |= _life.AskedBy(syn.From.Node);
        if (owesSyn) Sender.Tell(_messages.Syn());
        // An answer would be taken for that of a member that serves.
        if (!_life.IsServing) return;
        Sender.Tell(_messages.AckOrMarks(syn));
    }

    private void OnAck(GossipAck ack)
    {
        _store.Agrees(ack.From.Node, SenderAddress);
        NoteAnswer(ack.From.Node, ack.Suspicions, ack.Clock);
    }

    private void OnMarks(GossipMarks marks)
    {
        NoteMarks(marks.From.Node, marks.Marks);
        NoteAnswer(marks.From.Node, marks.Suspicions, marks.Clock);
        Sender.Tell(_messages.FirstDelta(marks.Marks));
    }

    private void OnDelta(GossipDelta delta)
    {
        if (delta.Marks is { } marks)
        {
            NoteMarks(delta.From.Node, marks);
            Sender.Tell(_messages.LastDelta(marks));
        }
        if (delta.Difference.Members.GetValueOrDefault(_own.Self.Id) is { } known) HearOwnIncarnation(known.Incarnation);
        var difference = _names.WithoutNamesake(delta.Difference);
        if (_store.Merge(delta.From.Node, SenderAddress, difference) is not { } merged) return;
        _own.Change(merged);
        if (_life.IsServing && !_own.IsStoreOld && !delta.Difference.Entries.IsEmpty) _rollCalls.Step();
    }

    private void NoteAnswer(NodeId peer, ImmutableArray<Suspicion> suspicions, ClockReading clock)
    {
        foreach (var third in _clocks.Heard(peer, clock, _own.View)) SendSyn(third.Address);
        if (_rounds.Answered(peer)) _detection.RoundAnswered();
        _detection.Hear(suspicions, Sender);
    }

    private void NoteMarks(NodeId peer, StateMarks marks)
    {
        _store.Differs(peer);
        _own.Change(_levels.Met(marks, _own.State));
        if (!_messages.MeetsFormerLife(marks)) return;
        _store.On(new StoreEvent.FormerLifeMet());
        _own.Refute(_own.Self.Incarnation);
    }

    // Only a former life of this node can have had a higher incarnation.
    private void HearOwnIncarnation(long incarnation)
    {
        if (incarnation > _own.Self.Incarnation) _store.On(new StoreEvent.FormerLifeMet());
    }

    private void OnRefused(GossipRefused refused)
    {
        _admission.RefusedBy(refused, Sender);
        if (refused.Holder is { } holder) _names.OnRefused(holder);
        else if (refused.Kind == Refusal.Gone) OnGone(refused.Reason);
    }

    // The peer may be of a lost history, in which this node has left.
    private void OnGone(string reason)
    {
        if (RingRecovery.Proof(_own.State) is { } proof) Sender.Tell(new GossipDelta(_messages.Origin, proof, null));
        _life.Refused(reason);
    }

    // ---- messages from this node

    private void OnChangeState(ChangeState change)
    {
        // The sender asks again.
        if (!_life.IsServing) return;
        _own.Change(change.Apply(_own.State));
        _publisher.Publish();
        Sender.Tell(change);
    }

    private void OnPartitionReceived(PartitionReceived received) =>
        _own.Change(_own.State.Received(_own.Self.Id, received.Partition, received.Epoch, received.PlanId));

    private void OnAnswerSynced(AnswerSynced synced)
    {
        if (!_rollCalls.Note(synced)) return;
        foreach (var peer in PeerChoice.Some(_detection.Peers, AnswerFanout, _detection.Opinions.IsUnreachable, _random))
            SendSyn(peer.Address);
    }

    // ---- calls from the gossiper's parts

    private void OnAdopted()
    {
        _detection.StateChanged(_own.Self);
        _publisher.Publish();
    }

    void IGossipNode.Change(ClusterState state) => _own.Change(state);

    void IGossipNode.Refute(long incarnation)
    {
        HearOwnIncarnation(incarnation);
        _own.Refute(incarnation);
    }

    bool IGossipNode.IsUnreachable(NodeId peer) => _detection.Opinions.IsUnreachable(peer);

    private static LevelVotes LevelVotesOf(DynamoSettings settings, Member self, bool isNew)
    {
        var founders = settings.Cluster.Founders;
        return new LevelVotes(settings.Cluster.HoldsFeatureLevel, isNew)
        {
            CoFounders = founders.Contains(self.Id) ? [.. founders.Except([self.Id])] : null,
        };
    }

    private static Founding FoundingOf(DynamoSettings settings, Member self, LevelVotes levels)
    {
        var hasSeeds = settings.Cluster.Seeds.Any(seed => seed != self.Address);
        return new Founding(settings.Cluster.Founders, settings.Partitions, settings.Bucket.Quorum.N, hasSeeds)
        {
            Id = Context.System.Scheduler.Now.ToUnixTimeMilliseconds(),
            LevelOf = levels.OfFounding,
        };
    }

    private static IActorRef GossiperAt(NodeAddress address) => NodePaths.GossiperAt(Context.System, address);

    /// <summary>Timer messages.</summary>
    private enum Due { Round, Beat, Tick }
}
