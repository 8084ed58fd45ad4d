using System.Collections.Immutable;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Migration;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>
/// A node that feeds the real <see cref="StoreLifecycle"/> as the gossiper does. It
/// decides nothing itself, and its store executes each effect at once.
/// </summary>
internal sealed record ModelNode(ClusterState State, StoreLifecycle Store, StoreFacts Facts)
{
    public const long NowMs = 1_000_000;
    public const string Site = "east";
    private static readonly KeyRange All = KeyRange.All;

    public static StoreFacts Intact { get; } = new(new StoreId(1), StoreGaps.None, false, false, false);

    public static StoreFacts Blank { get; } = Intact with { Id = new StoreId(2), Gaps = StoreGaps.OfNewStore };

    public static StoreFacts MarkedCopy { get; } = Intact with { Gaps = StoreGaps.None.OpenAll(), IsCopy = true };

    public NodeId Id => Store.Self;

    /// <summary>All effects so far.</summary>
    public ImmutableList<StoreEffect> Effects { get; init; } = [];

    /// <summary>No effect changes the store.</summary>
    public bool FailsWrites { get; init; }

    /// <summary>The state that an old store saves; null: the store is not old.</summary>
    public ClusterState? SetAsideWith { get; init; }

    /// <summary>What tells two nodes of a search apart.</summary>
    public object Key => (
        State.Entries.Hash, State.Ring.Epoch, Facts.Gaps.IsEmpty, Store.Answers.Last, Store.Answers.IsTrusted,
        Store with { Answers = AnswerLog.Empty, Saved = ClusterState.Empty });

    // Null: no write of a rollback has ended since the last report.
    private bool? HasWrittenRollback { get; init; }

    public static ModelNode Boot(NodeId id, ClusterState saved, StoreFacts facts, AnswerLog? answers = null)
    {
        saved = StateMigration.Apply(saved, id, facts);
        var waits = facts.IsCopy || !Completeness.IsFormed(saved);
        var store = StoreLifecycle.Open(id, Site, waits ? ClusterState.Empty : saved, answers ?? AnswerLog.Empty, facts);
        var node = new ModelNode((waits ? ClusterState.Empty : saved).With(MemberOf(id)), store, facts);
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

    public ModelNode Restart() => Boot(Id, State, Facts with { IsCopy = false }, Store.Answers) with { FailsWrites = FailsWrites };

    public ModelNode MeetFormerLife() => On(new StoreEvent.FormerLifeMet()).On(new StoreEvent.Adopting());

    /// <summary>A whole exchange, in which this node gets the peer's state.</summary>
    public ModelNode Receive(NodeId peer, ClusterState difference)
    {
        if (Store.IsOld) return this;
        var accepted = GossipExchange.Accept(State, peer, difference);
        var (node, merged) = On(new StoreEvent.Merged(State), accepted);
        return node.Change(merged);
    }

    public ModelNode Change(ClusterState state)
    {
        if (Store.IsOld || state.Equals(State)) return this;
        var (node, _) = On(new StoreEvent.Proposed(State), state);
        return node.Store.IsOld ? node : (node with { State = state }).On(new StoreEvent.Adopting());
    }

    /// <summary>The part of a gossip round that does not concern roll calls.</summary>
    public ModelNode Round() => On(new StoreEvent.Adopting());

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
        return calls.MayBegin ? Change(State.With(calls.Begin())) : this;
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
