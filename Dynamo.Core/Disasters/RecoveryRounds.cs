using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Disasters;

/// <summary>A node's part in a <see cref="RingRecovery"/>, and its defence against a wrong one.</summary>
internal sealed record RecoveryRounds(NodeId Self)
{
    public const int DefaultSettleRounds = 10;
    private const int RoundsToWarn = 3;
    private const int PeersPerRound = 5;

    /// <summary>After so many rounds a node has met the members that run, also those that its ring does not name.</summary>
    public int SettleRounds { get; init; } = DefaultSettleRounds;

    /// <summary>The peers whose states this process has merged, and which are of no later recovery.</summary>
    public ImmutableSortedSet<NodeId> Met { get; private init; } = [];

    /// <summary>A recovery has been pending for long enough to tell the operator.</summary>
    public bool IsOverdue => PendingRounds > RoundsToWarn;

    // The peers whose next difference ends an exchange. Other differences come from the failure detector.
    private ImmutableSortedSet<NodeId> Exchanging { get; init; } = [];

    public bool HasEnrolled { get; private init; }

    public int ServedRounds { get; private init; }

    private int PendingRounds { get; init; }

    /// <summary>The peer has the same state as this node.</summary>
    public RecoveryRounds Agrees(NodeId peer) => this with { Met = Met.Add(peer) };

    /// <summary>The peer has sent the marks of another state.</summary>
    public RecoveryRounds Differs(NodeId peer) => this with { Exchanging = Exchanging.Add(peer) };

    /// <summary>The members with which the node should open a round, so that a recovery can end.</summary>
    public IEnumerable<Member> Awaited(ClusterState state, Func<NodeId, bool> isUnreachable)
    {
        if (!RingRecovery.TakesPart(state, Self) || state.RingMembers.FirstOrDefault() != Self) return [];
        var unmet = Others(state).Where(peer => !Met.Contains(peer) && !isUnreachable(peer));
        return unmet.Select(peer => state.Members.GetValueOrDefault(peer)).OfType<Member>().Take(PeersPerRound);
    }

    /// <summary>Call in each round of a node that serves.</summary>
    public (RecoveryRounds Next, ClusterState State) Step(ClusterState state, StoreLifecycle store, StoreGaps gaps, long wallMs)
    {
        var next = this with { ServedRounds = Math.Min(ServedRounds + 1, SettleRounds) };
        if (state.Level < FeatureLevel.V0100) return (next, state);
        // Nodes that have merely booted empty begin no recovery, so that their volumes still win.
        if (!HasEnrolled && (store.WasFreshCopy || (store.IsEmpty(gaps) && RingRecovery.IsPending(state))))
        {
            next = next with { HasEnrolled = true };
            state = RingRecovery.Enrol(state, [Self], wallMs);
        }
        // The copy of a cluster's only node may belong to a cluster that has grown since.
        if (Others(state).Any() || next.ServedRounds >= SettleRounds) state = RingRecovery.Advance(state, Self, Met.Contains);
        var pendingRounds = RingRecovery.IsPending(state) ? Math.Min(PendingRounds, RoundsToWarn) + 1 : 0;
        return (next with { PendingRounds = pendingRounds }, state);
    }

    /// <returns>With the merged state; null: the peer's difference is refused.</returns>
    public (RecoveryRounds Next, ClusterState? Merged) Merge(
        ClusterState state, NodeId peer, ClusterState difference, Func<NodeId, bool> isUnreachable)
    {
        var next = this with { Exchanging = Exchanging.Remove(peer) };
        if (RingRecovery.Undoes(difference, state))
        {
            next = next with { Met = Met.Remove(peer) };
            if (next.ServesWithMajority(state, isUnreachable) && !RingRecovery.TakesPart(state, Self)) return (next, null);
        }
        if (Exchanging.Contains(peer)) next = next.Agrees(peer);
        (state, difference) = RingRecovery.Align(state, Self, difference);
        return (next, GossipExchange.Accept(state, peer, difference));
    }

    public static string Refusal(NodeId peer) =>
        $"node {peer} was recovered from copies or a backup, but most members still run with a later ring, and refuse its "
        + $"own. To keep this cluster, start {peer} empty; to follow the recovery, stop these members and start them one by one";

    private IEnumerable<NodeId> Others(ClusterState state) => state.RingMembers.Where(member => member != Self);

    private bool ServesWithMajority(ClusterState state, Func<NodeId, bool> isUnreachable)
    {
        var allies = Others(state).Count(peer => Met.Contains(peer) && !isUnreachable(peer));
        return ServedRounds >= SettleRounds && 1 + allies >= QuorumGroup.MajorityOf([.. state.RingMembers]).Needed;
    }
}
