using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Disasters;

/// <summary>A node's part in a <see cref="RingRecovery"/>, and its <see cref="HistoryGuard"/>.</summary>
internal sealed record RecoveryRounds(NodeId Self)
{
    public const int DefaultSettleRounds = 10;
    private const int RoundsToWarn = 3;
    private const int PeersPerRound = 5;

    /// <summary>
    /// After so many rounds a node has met the members that run, also those that its ring does not name.
    /// </summary>
    public int SettleRounds { get; init; } = DefaultSettleRounds;

    /// <summary>The peers whose states this process has merged, and which are of this node's history.</summary>
    public ImmutableSortedSet<NodeId> Met { get; private init; } = [];

    public HistoryGuard Guard { get; init; } = HistoryGuard.None;

    /// <summary>A recovery has been pending for long enough to tell the operator.</summary>
    public bool IsOverdue => PendingRounds > RoundsToWarn;

    // The peers whose next difference ends an exchange. Other differences come from the failure detector.
    private ImmutableSortedSet<NodeId> Exchanging { get; init; } = [];

    public bool HasEnrolled { get; private init; }

    public int ServedRounds { get; private init; }

    private int PendingRounds { get; init; }

    /// <summary>The history that the node shows, and by which it judges its peers.</summary>
    public OwnHistory HistoryOf(ClusterState state, StoreLifecycle store, StoreGaps gaps)
    {
        var history = store.HasHistory(state) ? History.Of(state, Self) : null;
        // The plan of a node that takes part in a recovery may be of the lost history.
        if (history is not null && (store.IsFreshCopy || RingRecovery.TakesPart(state, Self) || MustEnrol(state, store, gaps)))
            history = history with { Plan = null };
        return new(Self, state, history, store.Answers.IsTrusted);
    }

    /// <summary>The peer has the same state as this node.</summary>
    public RecoveryRounds Agrees(OwnHistory own, NodeId peer, NodeAddress? address) =>
        this with { Met = Met.Add(peer), Guard = Guard.HearEqualState(own, peer, address) };

    /// <summary>The peer has sent the marks of another state.</summary>
    public RecoveryRounds Differs(NodeId peer) => this with { Exchanging = Exchanging.Add(peer) };

    /// <summary>The members with which the node should open a round, so that a recovery or a refusal can end.</summary>
    public IEnumerable<Member> Awaited(ClusterState state, Func<NodeId, bool> isUnreachable)
    {
        var endsRecovery = RingRecovery.TakesPart(state, Self) && state.RingMembers.FirstOrDefault() == Self;
        var foreign = Guard.Count.Foreign;
        if (!endsRecovery && foreign.IsEmpty) return [];
        var unmet = state.RingMembers.Where(peer => peer != Self && !Met.Contains(peer));
        // Foreign peers come last. They are asked again because they may change their disks.
        return unmet.Except(foreign).Concat(foreign).Where(peer => !isUnreachable(peer))
            .Select(state.Members.GetValueOrDefault).OfType<Member>().Where(member => !member.IsGone).Take(PeersPerRound);
    }

    /// <summary>Call in each round of a node that serves.</summary>
    public (RecoveryRounds Next, ClusterState State) Step(
        ClusterState state, StoreLifecycle store, StoreGaps gaps, long wallMs)
    {
        var next = this with { ServedRounds = Math.Min(ServedRounds + 1, SettleRounds) };
        if (MustEnrol(state, store, gaps))
        {
            next = next with { HasEnrolled = true };
            state = RingRecovery.Enrol(state, [Self], wallMs);
        }
        // The copy of a cluster's only node may belong to a cluster that has grown since.
        if (state.RingMembers.Any(member => member != Self) || next.ServedRounds >= SettleRounds)
            state = RingRecovery.Advance(state, Self, Met.Contains);
        var pendingRounds = RingRecovery.IsPending(state) ? Math.Min(PendingRounds, RoundsToWarn) + 1 : 0;
        return (next with { PendingRounds = pendingRounds }, state);
    }

    /// <returns>With the merged state; null: the peer's whole difference is refused.</returns>
    public (RecoveryRounds Next, ClusterState? Merged) Merge(
        OwnHistory own, NodeId peer, NodeAddress? address, ClusterState difference)
    {
        var endsExchange = Exchanging.Contains(peer);
        var next = this with
        {
            Exchanging = Exchanging.Remove(peer),
            Guard = Guard.HearDifference(own, peer, address, difference),
        };
        if (HistoryGuard.Refuses(own, peer, difference)) return (next with { Met = Met.Remove(peer) }, null);
        if (endsExchange) next = next with { Met = Met.Add(peer) };
        (var state, difference) = RingRecovery.Align(own.State, Self, difference);
        return (next, GossipExchange.Accept(state, peer, difference));
    }

    // Nodes that have merely booted empty begin no recovery, so that their volumes still win.
    private bool MustEnrol(ClusterState state, StoreLifecycle store, StoreGaps gaps) =>
        !HasEnrolled && (store.WasFreshCopy || (store.IsEmpty(gaps) && RingRecovery.IsPending(state)));
}
