using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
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

    // Its cluster, and which peers it gossips with.
    private readonly ClusterSearch _search;
    private readonly Founder _founder;
    private readonly PeerAdmission _admission;
    private readonly NameChecks _names;
    private readonly MismatchWatch _mismatches;
    private readonly SavedAddresses _addresses;

    // The rounds, and what the node learns from them.
    private readonly GossipRounds _rounds;
    private readonly GossipMessages _messages;
    private readonly Detection _detection;
    private readonly LevelVotes _levels;
    private readonly Clocks _clocks;
    private readonly RollCaller _rollCalls;

    // The other users of the state, which run in this actor's turns.
    private readonly ClusterUpkeep _upkeep;
    private readonly ViewPublisher _publisher;
    private readonly DirectoryRequests _directory;
    private readonly AdminCommands _admin;

    // The peers whose next difference ends an exchange.
    private readonly HashSet<NodeId> _exchanging = [];
    private Opinions _opinions = Opinions.None;

    public Gossiper(
        DynamoSettings settings, Member self, IStorageEngine engine, Random random, PeerTraffic traffic,
        ImmutableArray<IActorRef> listeners)
    {
        var (system, log) = (Context.System, Context.GetLogger());
        _settings = settings;
        _random = random;
        _warnings = new WarningBoard(warnings => Context.Parent.Tell(warnings));
        _store = new OwnStore(this, self.Id, settings, engine, Context);

        var saved = _store.Opened.State;
        var past = saved.Members.GetValueOrDefault(self.Id);
        var isNew = past is null;
        var member = past is null ? self : self.After(past);
        _levels = new LevelVotes(settings.Cluster.HoldsFeatureLevel);
        _own = new OwnState(member, saved.With(member), settings, engine, _store, OnAdopted, Context);
        _search = new ClusterSearch(_own, _store.Opened, settings, _warnings, Context);

        _detection = new Detection(this, member, settings.Gossip, traffic, random, system, log);
        _rounds = new GossipRounds(settings.Gossip.Interval, settings.Cluster.Seeds, random);
        _clocks = new Clocks(self.Id, settings.Clock, system.Scheduler, Context.Parent, log);
        _messages = new GossipMessages(
            _own, _search, _levels, _detection, _clocks, settings, system.Settings.Config, random, isNew);
        _founder = new Founder(_own, _store, _search, _messages, settings, engine, Context);
        _rollCalls = new RollCaller(this, settings, engine, Context, _store);

        var refusals = new Refusals(settings.Cluster.Name, log, _warnings);
        var answerTimeoutMs = (long)settings.Gossip.ProbeTimeout.TotalMilliseconds * ProbesToAnswer;
        _life = new OwnLifecycle(this, wasMember: past is { IsGone: false }, answerTimeoutMs, random, Context);
        _names = new NameChecks(this, _life, refusals, Context);
        _mismatches = new MismatchWatch(this, _life, _warnings, SendSyn, Context);
        _admission = new PeerAdmission(
            this, _messages.NewAdmission(), _levels, _names, refusals, _mismatches, _search, _life, settings.Cluster.IsLone);
        _addresses = new SavedAddresses(AdmittedPeers.Of(system).Contains, _mismatches.IsOfOtherCluster)
        {
            HasFormerName = settings.Storage.Rename is not null,
            Saved = _store.Opened.Copy ?? saved,
        };

        _upkeep = new ClusterUpkeep(_own, _life, _levels, _rollCalls, settings, engine, _warnings, log);
        _publisher = new ViewPublisher(_own, _life, _addresses, _clocks, _rollCalls, listeners, system);
        _directory = new DirectoryRequests(_own, _life, _addresses, _search, settings, engine.IsVolatile, Context);
        _admin = new AdminCommands(this, _own, _life, refusals, settings, Context);

        _own.Open();
        _names.Start(past);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    ClusterState IGossipNode.State => _own.State;

    Origin IGossipNode.Origin => _messages.Origin;

    Member IGossipNode.Self => _own.Self;

    long IGossipNode.NowMs => _detection.NowMs;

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
        _founder.Begin();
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
        if (IsSilent && message is not (Due.Tick or Ping or Pong or DirectoryRequest or ClusterDirectory)) return;
        switch (message)
        {
            case Due.Round: OnRound(); break;
            case Due.Beat: _detection.Beat(); break;
            case Due.Tick: OnTick(); break;

            case IGossip gossip: OnGossip(gossip); break;
            case GossipRefused refused: OnRefused(refused); break;
            case Introduce introduce: OnIntroduce(introduce.To); break;
            case ClusterDirectory directory: OnDirectory(directory); break;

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
                if (!_admin.TryHandle(message, Sender) && !_founder.TryHandle(message, Sender)) Unhandled(message);
                break;
        }
        EndTurn(wasServing);
    }

    // Any message may have changed which peers are down, and whether this node serves.
    private void EndTurn(bool wasServing)
    {
        _detection.Settle(Sender);
        NoteUnreachable();
        _publisher.NoteWhetherGrantsAreCurrent();
        _publisher.PublishServiceChange(wasServing);
    }

    private void NoteUnreachable()
    {
        if (ReferenceEquals(_opinions, _detection.Opinions)) return;
        _opinions = _detection.Opinions;
        var (before, unreachable) = (_own.View.Unreachable, _opinions.Unreachable());
        if (unreachable.SetEquals(before)) return;
        foreach (var node in before.Except(unreachable).Where(node => !_own.State.IsGone(node)).Order())
            Context.GetLogger().Info("node {0} is reachable again", node);
        _own.SetUnreachable(unreachable);
        _publisher.Publish();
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
        _upkeep.RoundBegan();
        if (_search.RoundBegan() is { } chosen && !_settings.Cluster.Seeds.Contains(chosen)) SendSyn(chosen);
        _founder.RoundBegan();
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
        var inDoubt = _addresses.ToAsk(_own.View, _settings.Cluster.Seeds, self);
        foreach (var address in chosen.Concat(inDoubt)) GossiperAt(address).Tell(syn);
    }

    private void SendSyn(NodeAddress to) => GossiperAt(to).Tell(_messages.Syn());

    private void OnIntroduce(NodeAddress peer)
    {
        _search.Introduced(peer);
        SendSyn(peer);
    }

    private void OnDirectory(ClusterDirectory directory)
    {
        if (!IsSilent && _search.OnDirectory(directory) is { } chosen) SendSyn(chosen);
        _admission.NoteCluster(directory, Sender);
    }

    // ---- messages from peers, in the order of a round

    private void OnGossip(IGossip gossip)
    {
        if (!_admission.LetIn(gossip, Sender)) return;
        NoteSender(gossip);
        switch (gossip)
        {
            case GossipSyn syn: OnSyn(syn); break;
            case GossipAck ack: NoteAnswer(ack.From.Node, ack.Suspicions, ack.Clock); break;
            case GossipMarks marks: OnMarks(marks); break;
            case GossipDelta delta: OnDelta(delta); break;
            case Pong pong: _admin.OnPong(pong); break;
        }
        if (gossip is GossipSyn or GossipAck or GossipMarks && _clocks.HasMoved()) _publisher.Publish();
    }

    // Failure detection also handles its own messages here: heartbeats, pings and suspicions.
    private void NoteSender(IGossip gossip)
    {
        _life.Hear(gossip);
        if (gossip.From.Node != _own.Self.Id) _levels.Heard(gossip.From, _own.State);
        _detection.Hear(gossip, Sender);
    }

    private void OnSyn(GossipSyn syn)
    {
        _clocks.Heard(syn);
        _detection.Hear(syn.Suspicions, Sender);
        if (!_life.IsServing && _life.AskedBy(syn.From.Node)) Sender.Tell(_messages.Syn());
        // An answer would be taken for that of a member that serves.
        if (!_life.IsServing) return;
        Sender.Tell(_messages.AckOrMarks(syn));
    }

    private void OnMarks(GossipMarks marks)
    {
        _exchanging.Add(marks.From.Node);
        NoteMarks(marks.Marks);
        NoteAnswer(marks.From.Node, marks.Suspicions, marks.Clock);
        Sender.Tell(_messages.FirstDelta(marks.Marks));
    }

    private void OnDelta(GossipDelta delta)
    {
        if (delta.Marks is { } marks)
        {
            NoteMarks(marks);
            Sender.Tell(_messages.LastDelta(marks));
        }
        // The failure detector's differences show no id, so they only open a round.
        else if (!_exchanging.Remove(delta.From.Node) && ClusterId.OfDifference(delta.Difference) is null)
        {
            if (!_own.State.Merge(delta.Difference).Equals(_own.State)) Sender.Tell(_messages.Syn());
            return;
        }
        if (delta.Difference.Members.GetValueOrDefault(_own.Self.Id) is { } known) HearOwnIncarnation(known.Incarnation);
        var difference = _names.WithoutNamesake(delta.Difference);
        if (Joining.AreBothWaiting(_own.State, difference)) return;
        _own.Change(_store.Merge(delta.From.Node, difference));
        if (_life.IsServing && _own is { IsStoreOld: false, Id: not null } && !delta.Difference.Entries.IsEmpty) _rollCalls.Step();
    }

    private void NoteAnswer(NodeId peer, ImmutableArray<Suspicion> suspicions, ClockReading clock)
    {
        foreach (var third in _clocks.Heard(peer, clock, _own.View)) SendSyn(third.Address);
        if (_rounds.Answered(peer)) _detection.RoundAnswered();
        _detection.Hear(suspicions, Sender);
    }

    private void NoteMarks(StateMarks marks)
    {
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
        else if (refused.Kind == Refusal.Gone) _life.Refused(refused.Reason);
    }

    // ---- messages from this node

    private void OnChangeState(ChangeState change)
    {
        // The sender asks again.
        if (!_life.IsServing || _own.Id is null) return;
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
        _search.StateChanged();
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

    private static IActorRef GossiperAt(NodeAddress address) => NodePaths.GossiperAt(Context.System, address);

    /// <summary>Timer messages.</summary>
    private enum Due { Round, Beat, Tick }
}
