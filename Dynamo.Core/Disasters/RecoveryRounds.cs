using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Disasters;

/// <summary>A node's part in a <see cref="RingRecovery"/>, and its defence against a wrong one.</summary>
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

    public Dispute Dispute { get; private init; } = Dispute.None;

    /// <summary>Since the start, also while the node did not serve. Counts up to <see cref="SettleRounds"/>.</summary>
    public int Rounds { get; private init; }

    /// <summary>A recovery has been pending for long enough to tell the operator.</summary>
    public bool IsOverdue => PendingRounds > RoundsToWarn;

    // The peers whose next difference ends an exchange. Other differences come from the failure detector.
    private ImmutableSortedSet<NodeId> Exchanging { get; init; } = [];

    public bool HasEnrolled { get; private init; }

    public int ServedRounds { get; private init; }

    private int PendingRounds { get; init; }

    /// <summary>The peer has the same state as this node.</summary>
    public RecoveryRounds Agrees(NodeId peer) => this with { Met = Met.Add(peer), Dispute = Dispute.Without(peer) };

    /// <summary>The peer has sent the marks of another state.</summary>
    public RecoveryRounds Differs(NodeId peer) => this with { Exchanging = Exchanging.Add(peer) };

    public RecoveryRounds RoundBegan() => this with { Rounds = Math.Min(Rounds + 1, SettleRounds) };

    /// <summary>The members with which the node should open a round, so that a recovery or a dispute can end.</summary>
    public IEnumerable<Member> Awaited(ClusterState state, Func<NodeId, bool> isUnreachable)
    {
        var endsRecovery = RingRecovery.TakesPart(state, Self) && state.RingMembers.FirstOrDefault() == Self;
        if (!endsRecovery && Dispute.IsEmpty) return [];
        var voters = Dispute.Recovered.IsEmpty ? state.RingMembers : state.RingMembers.Union(Dispute.RecoveredRing);
        var unmet = voters.Where(peer => peer != Self && !Met.Contains(peer) && !isUnreachable(peer));
        // Peers that have shown a history come last. They are asked again because they may change their disks.
        return unmet.OrderBy(peer => Dispute.Recovered.Contains(peer) || Dispute.Earlier.Contains(peer))
            .Select(peer => Dispute.RecoveredMembers.GetValueOrDefault(peer) ?? state.Members.GetValueOrDefault(peer))
            .OfType<Member>().Take(PeersPerRound);
    }

    /// <summary>Call in each round of a node that serves.</summary>
    public (RecoveryRounds Next, ClusterState State) Step(
        ClusterState state, StoreLifecycle store, StoreGaps gaps, long wallMs)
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
        if (Others(state).Any() || next.ServedRounds >= SettleRounds)
            state = RingRecovery.Advance(state, Self, Met.Contains);
        var pendingRounds = RingRecovery.IsPending(state) ? Math.Min(PendingRounds, RoundsToWarn) + 1 : 0;
        return (next with { PendingRounds = pendingRounds }, state);
    }

    /// <returns>With the merged state; null: the peer's whole difference is refused.</returns>
    public (RecoveryRounds Next, ClusterState? Merged) Merge(
        ClusterState state, StoreLifecycle store, NodeId peer, ClusterState difference,
        Func<NodeId, bool> isUnreachable)
    {
        var next = this with { Exchanging = Exchanging.Remove(peer) };
        if (EndsHistory(state, store, difference))
        {
            next = next with { Met = Met.Remove(peer), Dispute = Dispute.WithRecovered(peer, difference, state) };
            if (!next.Yields(state, difference, isUnreachable)) return (next, null);
            next = next with { Dispute = Dispute.None };
        }
        var (calls, theirs) = (new RollCalls(state), new RollCalls(difference).Stamp);
        // A peer that has merely lost its disk does not withdraw its refusal.
        var stillRefuses = Dispute.Earlier.Contains(peer) && theirs.Founding != calls.Stamp.Founding;
        if (theirs != default && calls.HasEndedHistoryOf(theirs))
        {
            next = next with { Met = Met.Remove(peer), Dispute = next.Dispute.WithEarlier(peer) };
            // A refill of the earlier history would pass for one of this history, whose store abstains.
            difference = difference with { Entries = difference.Entries.Without(EntryTag.StoreReplaced) };
        }
        else if (Exchanging.Contains(peer) && !stillRefuses) next = next.Agrees(peer);
        (state, difference) = RingRecovery.Align(state, Self, difference);
        return (next, GossipExchange.Accept(state, peer, difference));
    }

    /// <summary>
    /// Whether a peer's recovery would make the store old, or discard a plan that this history has carried out.
    /// </summary>
    public bool EndsHistory(ClusterState state, StoreLifecycle store, ClusterState difference)
    {
        if (store.IsEndedBy(state, difference)) return true;
        // The operator has given up the history of a marked copy.
        return RingRecovery.Undoes(difference, state) && !store.IsFreshCopy && !RingRecovery.TakesPart(state, Self);
    }

    private bool Yields(ClusterState state, ClusterState difference, Func<NodeId, bool> isUnreachable)
    {
        if (state.RingMembers.Count() < Dispute.MinRing)
        {
            return !RingRecovery.Undoes(difference, state) || RingRecovery.TakesPart(state, Self)
                || !ServesWithMajority(state, isUnreachable);
        }
        if (Dispute.HasRecoveredMajority(state, isUnreachable)) return true;
        // The former peers of an old machine may all be gone.
        var isAlone = Rounds >= SettleRounds && !Others(state).Any(Met.Contains);
        return isAlone && Dispute.IsRecoveredCluster(Self, state, isUnreachable);
    }

    private IEnumerable<NodeId> Others(ClusterState state) => state.RingMembers.Where(member => member != Self);

    private bool ServesWithMajority(ClusterState state, Func<NodeId, bool> isUnreachable)
    {
        var allies = Others(state).Count(peer => Met.Contains(peer) && !isUnreachable(peer));
        return ServedRounds >= SettleRounds && 1 + allies >= QuorumGroup.MajorityOf([.. state.RingMembers]).Needed;
    }
}
