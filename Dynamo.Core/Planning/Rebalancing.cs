using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Planning;

/// <summary>Finds rings that ignore zones or weights, and commits the plans that need no operator.</summary>
internal static class Rebalancing
{
    /// <summary>The partitions whose primaries under some N above 1 all share a zone, although the ring has several.</summary>
    public static int InOneZone(ClusterState state, BucketOptions defaults) =>
        Array.Find(state.ReplicaCounts(defaults), n => n > 1) is > 1 and var min ? Spanning(state, min, fewerThan: 2) : 0;

    /// <summary>The partitions with two primaries in one zone under some N, although the ring has N zones.</summary>
    public static int SharingAZone(ClusterState state, BucketOptions defaults)
    {
        var zones = ClaimShares.ZonesOf(Owners(state)).Distinct().Count();
        return state.ReplicaCounts(defaults).Where(n => n > 1 && n <= zones)
            .Select(n => Spanning(state, n, fewerThan: n)).DefaultIfEmpty().Max();
    }

    /// <summary>
    /// Once all members are up, replaces a provisional first ring, a table too short to spread a raised N, or one that an
    /// <see cref="Overtaking"/> has constrained.
    /// </summary>
    public static ClusterState Apply(ClusterView view, BucketOptions defaults)
    {
        var (state, ring) = (view.State, view.State.Ring);
        var followsUp = Overtaking.NeedsFollowUp(state);
        if (!ring.IsProvisional && !IsOutgrown(state) && !followsUp) return state;
        if (!ring.IsSettled || ring.To.Nodes.Min() != view.Self || !state.RingMembers.All(view.IsHealthy)) return state;
        if (followsUp) return FollowUp(view, defaults);
        if (state.Staged.Any() || Splitting.IsStaged(state)) return state;
        if (ring.IsProvisional && FirstRing.AreAlike(Owners(state))) return state.With(RingVersion.Founding(ring.To));
        try
        {
            return RingPlan.Of(state, defaults, view.IsHealthy).Commit(state, view.Self, view.IsHealthy);
        }
        catch (PlanException)
        {
            // The table needs no change.
            return ring.IsProvisional ? state.With(RingVersion.Founding(ring.To)) : state;
        }
    }

    // Leaving nodes wait for this plan, so a forgotten staged change must not hold it up. Such changes stay staged.
    private static ClusterState FollowUp(ClusterView view, BucketOptions defaults)
    {
        var (state, unstaged) = (view.State, Staging.Unstage(view.State));
        // A plan that waits balances the ring too.
        if (WaitingPlan.Of(state) is not null) return state;
        try
        {
            var committed = RingPlan.Of(unstaged, defaults, view.IsHealthy).Commit(unstaged, view.Self, view.IsHealthy);
            return state.Staged.Aggregate(committed, (next, staged) => next.Stage(staged.Key, staged.Value.Kind, staged.Value.By));
        }
        catch (PlanException)
        {
            // The table needs no change.
            return Overtaking.WithFollowUp(state, isNeeded: false);
        }
    }

    // Primaries beyond a partition's list come from the walk, which ignores zones and weights.
    private static bool IsOutgrown(ClusterState state) =>
        !state.OpenMoves.Any() && state.BucketTable.LastMoves.Values.Max(move => (int?)move.N) is { } n
        && n > state.Ring.To.Replicas && n < state.Ring.To.Nodes.Count
        && (Owners(state).DistinctBy(owner => owner.Weight).Skip(1).Any() || Spanning(state, n, fewerThan: n) > 0);

    private static Claimant[] Owners(ClusterState state) =>
        [.. state.Present.Where(member => member.Status == MemberStatus.Up).Select(member => member.Claimant)];

    // Counts the partitions whose n primaries span fewer zones than wanted, and than the ring has.
    private static int Spanning(ClusterState state, int n, int fewerThan)
    {
        var (ring, owners) = (state.Ring.To, Owners(state));
        var zones = owners.Zip(ClaimShares.ZonesOf(owners)).ToDictionary(owner => owner.First.Id, owner => owner.Second);
        var count = zones.Values.Distinct().Count();
        if (count == owners.Length || !ring.Nodes.All(zones.ContainsKey)) return 0;
        return Enumerable.Range(0, ring.PartitionCount)
            .Count(p => ring.Primaries(p, n).ToArray().DistinctBy(node => zones[node]).Count() < Math.Min(fewerThan, count));
    }
}
