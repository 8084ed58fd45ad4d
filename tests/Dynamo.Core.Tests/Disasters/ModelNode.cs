using System.Collections.Immutable;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Migration;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>
/// A node that feeds the real <see cref="StoreLifecycle"/> and <see cref="RecoveryRounds"/> as the gossiper does. It
/// decides nothing itself, and its store executes each effect at once.
/// </summary>
internal sealed record ModelNode(ClusterState State, StoreLifecycle Store, RecoveryRounds Recovery, StoreFacts Facts)
{
    public const long NowMs = 1_000_000;
    public const string Site = "east";
    private static readonly KeyRange All = KeyRange.All;

    public static StoreFacts Intact { get; } = new(new StoreId(1), StoreGaps.None, false, false, false);

    public static StoreFacts Blank { get; } = Intact with { Id = new StoreId(2), Gaps = StoreGaps.OfNewStore };

    public static StoreFacts MarkedCopy { get; } = Intact with { Gaps = StoreGaps.None.OpenAll(), IsCopy = true };

    public NodeId Id => Store.Self;

    public HistoryCount Histories => Recovery.Guard.Count;

    public bool Serves => !Histories.IsOutvoted(State);

    public OwnHistory Own => Recovery.HistoryOf(State, Store, Facts.Gaps);

    /// <summary>All effects so far.</summary>
    public ImmutableList<StoreEffect> Effects { get; init; } = [];

    /// <summary>No effect changes the store.</summary>
    public bool FailsWrites { get; init; }

    /// <summary>The state that an old store saves; null: the store is not old.</summary>
    public ClusterState? SetAsideWith { get; init; }

    /// <summary>For a search that limits them.</summary>
    public int Restarts { get; init; }

    /// <summary>What tells two nodes of a search apart.</summary>
    public object Key => (
        State.Entries.Hash, State.Ring.Epoch, Facts.Gaps.IsEmpty, Store.Answers.Last, Store.Answers.IsTrusted,
        Store with { Answers = AnswerLog.Empty, Saved = ClusterState.Empty }, Recovery.HasEnrolled,
        Recovery.ServedRounds, string.Concat(Recovery.Met), Histories.HasMetMajority, Restarts,
        string.Concat(Histories.Shown.Select(peer => $"{peer.Key}{(int)peer.Value.Side}{peer.Value.Abstains}")));

    // Null: no write of a rollback has ended since the last report.
    private bool? HasWrittenRollback { get; init; }

    /// <param name="rounds">In place of each wait of several rounds, so that a search stays small.</param>
    public static ModelNode Boot(
        NodeId id, ClusterState saved, StoreFacts facts, AnswerLog? answers = null,
        int rounds = RecoveryRounds.DefaultSettleRounds)
    {
        var store =
            StoreLifecycle.Open(id, Site, StateMigration.Apply(saved, id, facts), answers ?? AnswerLog.Empty, facts)
            with
            { EmptyRounds = rounds };
        var node = new ModelNode(store.Saved.With(MemberOf(id)), store, new(id) { SettleRounds = rounds }, facts);
        return node.On(new StoreEvent.Opened()).On(new StoreEvent.Adopting());
    }

    public static Member MemberOf(NodeId node) => new(node, new(node.Name, 1), 1, MemberStatus.Joining, "", 1);

    public static ClusterState Founded(FeatureLevel level, long founding, params NodeId[] founders)
    {
        var ring = RingVersion.Founding(HashRing.Founding(founders, founders.Length > 3 ? 8 : 2, replicas: 3));
        var founded = ClusterState.Empty.With(new ClusterHeader(level, founding)).With(ring);
        return founders.Aggregate(founded, (state, node) => state.With(MemberOf(node)));
    }

    /// <summary>The state after all members have answered some more roll calls.</summary>
    public static ClusterState After(ClusterState state, int calls)
    {
        for (var i = 0; i < calls; i++)
        {
            state = state.With(new RollCalls(state).Begin());
            state = state.RingMembers.Aggregate(state, Answer);
        }
        return state;
    }

    public static ClusterState Answer(ClusterState state, NodeId node) =>
        state.With(new RollCalls(state).Answer(node, new RollCalls(state).Stamp));

    /// <summary>Visits each world that the steps can reach, once.</summary>
    public static IEnumerable<ImmutableArray<ModelNode>> Search(
        ImmutableArray<ModelNode> start, Func<ImmutableArray<ModelNode>, IEnumerable<ImmutableArray<ModelNode>>> steps)
    {
        var seen = new HashSet<object> { KeyOf(start) };
        var open = new Stack<ImmutableArray<ModelNode>>([start]);
        while (open.TryPop(out var world))
        {
            yield return world;
            foreach (var next in steps(world).Where(next => seen.Add(KeyOf(next)))) open.Push(next);
        }
    }

    public static object KeyOf(ImmutableArray<ModelNode> world) =>
        world.Aggregate((object)0, (key, node) => (key, node.Key));

    public ModelNode Restart() =>
        Boot(Id, State, Facts with { IsCopy = false }, Store.Answers, Recovery.SettleRounds)
            with
        { FailsWrites = FailsWrites };

    public ModelNode MeetFormerLife() => On(new StoreEvent.FormerLifeMet()).On(new StoreEvent.Adopting());

    public ModelNode HearSyn(ModelNode peer) => HearSyn(peer.Id, peer.State, [History.ToSetting(peer.Own.History)]);

    public ModelNode HearSyn(NodeId peer, ClusterState theirs, ImmutableArray<AgreedSetting> settings)
    {
        var node = State.Equals(theirs) && History.Find(settings) is not null ? On(new StoreEvent.HistoryTaken()) : this;
        var guard = Recovery.Guard.HearSyn(node.Own, peer, MemberOf(peer).Address, settings);
        return node with { Recovery = Recovery with { Guard = guard } };
    }

    public ModelNode Found(ClusterState founded) => On(new StoreEvent.HistoryTaken()).Change(founded);

    /// <summary>A whole exchange, in which this node gets the peer's state.</summary>
    public ModelNode Receive(NodeId peer, ClusterState difference)
    {
        if (Store.IsOld) return this;
        var (recovery, merged) = Recovery.Differs(peer).Merge(Own, peer, MemberOf(peer).Address, difference);
        var node = this with { Recovery = recovery };
        if (merged is null) return node;
        (node, merged) = node.On(new StoreEvent.Merged(State, difference.Header), merged);
        return node.Change(merged);
    }

    public ModelNode Change(ClusterState state)
    {
        if (Store.IsOld || state.Equals(State)) return this;
        var (node, _) = On(new StoreEvent.Proposed(State), state);
        return node.Store.IsOld ? node : (node with { State = state }).On(new StoreEvent.Adopting());
    }

    /// <summary>The part of a gossip round that does not concern roll calls.</summary>
    public ModelNode Round()
    {
        var node = On(new StoreEvent.Adopting()).On(new StoreEvent.RoundBegan());
        var (recovery, state) = node.Recovery.Step(node.State, node.Store, node.Facts.Gaps, NowMs);
        return (node with { Recovery = recovery }).Change(state);
    }

    /// <summary>The step before the node begins or answers a roll call.</summary>
    public ModelNode Report()
    {
        var node = HasWrittenRollback is { } hasSucceeded
            ? (this with { HasWrittenRollback = null }).On(new StoreEvent.RollbackWriteEnded(hasSucceeded)) : this;
        return node.Store.TakesRollCalls(node.Facts.Gaps) ? node.On(new StoreEvent.RollCallDue()) : node;
    }

    /// <summary>Begins the next roll call, if the node may.</summary>
    public ModelNode BeginCall()
    {
        var calls = new RollCalls(State);
        var call =
            Store.LacksRollCalls(State) ? Store.FirstRollCall(State, NowMs) : calls.MayBegin ? calls.Begin() : null;
        return call is null ? this : Change(State.With(call));
    }

    /// <summary>Answers the latest roll call, if the node may.</summary>
    public ModelNode AnswerCall()
    {
        var calls = new RollCalls(State);
        if (calls.HasAnswered(Id) || !calls.MayAnswer(Id, isFull: false)) return this;
        var answers = Store.Answers.Add(calls.Stamp, commit: 1, layout: 1);
        return On(new StoreEvent.Answered(answers)).Change(Answer(State, Id));
    }

    public ModelNode Refill() => this with { Facts = Facts with { Gaps = Facts.Gaps.Close(All.First, All.Last) } };

    private ModelNode On(StoreEvent e)
    {
        var (node, state) = On(e, State);
        return node with { State = state };
    }

    private (ModelNode Node, ClusterState State) On(StoreEvent e, ClusterState state)
    {
        var (store, next, effect) = Store.Next(e, state, Facts, NowMs);
        var gaps = FailsWrites ? Facts.Gaps : effect switch
        {
            StoreEffect.OpenGap => Facts.Gaps.Open(All.First, All.Last),
            StoreEffect.CloseGap => Facts.Gaps.Close(All.First, All.Last),
            StoreEffect.MarkRolledBack => Facts.Gaps.OpenAll(),
            _ => Facts.Gaps,
        };
        var node = this with
        {
            Store = store,
            Facts = Facts with { Gaps = gaps },
            Effects = effect == StoreEffect.None ? Effects : Effects.Add(effect),
            SetAsideWith = effect == StoreEffect.SetAside ? next : SetAsideWith,
            HasWrittenRollback = effect == StoreEffect.MarkRolledBack ? !FailsWrites : HasWrittenRollback,
        };
        return (node, next);
    }
}
