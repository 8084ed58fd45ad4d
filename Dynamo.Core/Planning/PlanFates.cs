using Dynamo.Core.Membership;

namespace Dynamo.Core.Planning;

internal enum PlanFate
{
    Pending,
    Done,
    Dropped,
}

/// <summary>Tells an operator who waits for a plan what has become of it.</summary>
internal static class PlanFates
{
    /// <summary>A later plan may include this one's changes, so the effects count, and not the id.</summary>
    /// <param name="planned">The state from which the plan was made.</param>
    public static PlanFate Of(RingPlan plan, ClusterState planned, ClusterState now)
    {
        var ring = now.Ring;
        if (ring.Epoch < plan.Target.Epoch) return IsRestaged(planned, now) ? PlanFate.Dropped : PlanFate.Pending;
        var hasEffects = ring.To.PartitionCount >= plan.Target.PartitionCount && planned.Staged.All(IsApplied)
            && !(ring.Epoch == plan.Target.Epoch && IsOfClear(ring));
        if (!hasEffects) return PlanFate.Dropped;
        var isDone = plan.NeedsFollowUp
            ? ring.IsSettled && !Overtaking.NeedsFollowUp(now) : ring.IsSettled || ring.Epoch > plan.Target.Epoch;
        return isDone ? PlanFate.Done : PlanFate.Pending;

        // A leaving node may keep partitions until the follow-up plan.
        bool IsApplied(KeyValuePair<Ring.NodeId, StagedChange> staged) =>
            staged.Value.Kind == ChangeKind.Join ? ring.Standings.ContainsKey(staged.Key)
            : !ring.To.Nodes.Contains(staged.Key) || ring.Standings.GetValueOrDefault(staged.Key) == MemberStatus.Leaving;
    }

    /// <summary>For an operator who did not make the plan: it is done once nothing moves or waits.</summary>
    /// <param name="first">The state in which the wait began.</param>
    /// <param name="now">May come from a node that knows less.</param>
    public static PlanFate OfCurrent(ClusterState first, ClusterState now)
    {
        var known = first.Merge(now);
        var ring = known.Ring;
        if (!ring.IsSettled || WaitingPlan.Of(known) is not null || Overtaking.NeedsFollowUp(known)) return PlanFate.Pending;
        var isSamePlan = ring.IsSamePlan(first.Ring);
        var wasCleared = isSamePlan ? WaitingPlan.Of(first) is not null : IsOfClear(ring);
        return wasCleared ? PlanFate.Dropped : PlanFate.Done;
    }

    /// <summary>Whether a ring is the plan's, or a later one with the members that the plan has left.</summary>
    public static bool HasWon(RingPlan plan, RingVersion ring)
    {
        if (ring.Epoch <= plan.Target.Epoch) return ring.Epoch == plan.Target.Epoch && ring.PlanId == plan.Id;
        var members = ring.Standings.Where(member => member.Value == MemberStatus.Up).Select(member => member.Key);
        return ring.To.PartitionCount >= plan.Target.PartitionCount && members.SequenceEqual(plan.Claimants.Select(node => node.Id));
    }

    // Only a clear makes a plan with the greatest id.
    private static bool IsOfClear(RingVersion ring) => ring.PlanId == ulong.MaxValue;

    // A node that has yet to hear of the plan's own changes has only older ones.
    private static bool IsRestaged(ClusterState planned, ClusterState now) =>
        now.Header.SplitMark > planned.Header.SplitMark || now.Changes.Any(change =>
            change.Value.BaseEpoch == planned.Ring.Epoch && planned.Changes.GetValueOrDefault(change.Key) is var known
            && (known is null || StagedChange.Later(known, change.Value) != known));
}
