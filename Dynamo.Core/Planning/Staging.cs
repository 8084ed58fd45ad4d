using Dynamo.Core.Buckets;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Planning;

/// <summary>Checks and carries out an operator's staging and commits.</summary>
internal static class Staging
{
    /// <exception cref="PlanException">There is no such node, or its status does not allow the change.</exception>
    public static ClusterState Stage(ClusterState state, NodeId node, ChangeKind kind, NodeId? by)
    {
        if (kind is ChangeKind.Join or ChangeKind.Leave) DemandNoWaitingPlan(state);
        // A founder that never came is known only by its place in the ring.
        if (kind == ChangeKind.ForceRemove && state.IsUnmetOwner(node)) return state.Stage(node, kind, by);
        var member = Known(state, node);
        switch (kind)
        {
            case ChangeKind.Join when member.Status != MemberStatus.Joining:
                throw new PlanException($"node {node} is {Word(member)} already");
            case ChangeKind.Leave when member.Status != MemberStatus.Up:
                throw new PlanException($"node {node} is {Word(member)}: only one that is up can leave");
            case ChangeKind.Leave when OnlyCopies.AreAt(state, node):
                throw new PlanException(OnlyCopies.Refusal(node));
            case ChangeKind.Replace:
                CheckReplacement(state, member, by);
                break;
            case ChangeKind.ForceRemove when member.IsGone:
                throw new PlanException($"node {node} is {Word(member)} already");
        }
        return state.Stage(node, kind, by);
    }

    /// <inheritdoc cref="Splitting.Stage"/>
    internal static ClusterState Split(ClusterState state)
    {
        DemandNoWaitingPlan(state);
        return Splitting.Stage(state);
    }

    /// <summary>Takes the staged changes back. A member that is silent may have committed them, and would carry them out when it is back: its plan is outdone then.</summary>
    public static ClusterState Clear(ClusterView view)
    {
        var (staged, waiting) = (view.State.Staged.ToArray(), WaitingPlan.Of(view.State));
        if (waiting is not null && !(view.State.Ring.IsSettled && waiting.IsVoter(view.State, view.Self)))
        {
            throw new PlanException(
                "the waiting plan may have started on another node: clear it through a member that stays, once no partition moves");
        }
        var cleared = Unstage(view.State);
        var ring = view.State.Ring;
        var isInRing = ring.Standings.GetValueOrDefault(view.Self) == MemberStatus.Up;
        var isAnySilent = ring.Standings.Any(s => s.Value == MemberStatus.Up && s.Key != view.Self && !view.IsHealthy(s.Key));
        var mayBeCommitted = (staged.Length > 0 || Splitting.IsStaged(view.State)) && isInRing && isAnySilent && ring.IsSettled;
        return waiting is not null || mayBeCommitted ? cleared.With(ring.Again().KnownBy(view.Self)) : cleared;
    }

    /// <summary>Takes the staged changes back, and leaves the ring alone.</summary>
    internal static ClusterState Unstage(ClusterState state) =>
        state.Staged.Aggregate(Splitting.Clear(state), (cleared, change) => cleared.Stage(change.Key, ChangeKind.None));

    /// <summary>Commits the staged changes if they are still those that the operator was shown.</summary>
    /// <exception cref="PlanException">The ring or the plan has changed since, the plan cannot be committed, or this node is not in the ring.</exception>
    public static ClusterState Commit(ClusterView view, BucketOptions fallback, long baseEpoch, ulong planId) =>
        PlanOf(view, fallback, baseEpoch, planId).Commit(view.State, view.Self, node => IsReachable(view, node));

    /// <summary>As <see cref="Commit"/>, but the plan waits for members that are down.</summary>
    /// <inheritdoc cref="Commit" path="/exception"/>
    internal static ClusterState CommitWhenPossible(ClusterView view, BucketOptions fallback, long baseEpoch, ulong planId)
    {
        var plan = PlanOf(view, fallback, baseEpoch, planId);
        var committed = plan.Commit(view.State, view.Self, _ => true);
        return RingPlan.Voters(view.State, plan.Removed).All(node => IsReachable(view, node)) ? committed
            : WaitingPlan.Order(view.State, plan, view.Self);
    }

    private static bool IsReachable(ClusterView view, NodeId node) => node == view.Self || view.IsHealthy(node);

    // A removal may overtake the plan, which might otherwise wait for ever.
    private static void DemandNoWaitingPlan(ClusterState state)
    {
        if (WaitingPlan.Of(state) is not null)
            throw new PlanException("a committed plan is waiting to start: wait for it, or cancel it with 'dynamo admin clear'");
    }

    private static RingPlan PlanOf(ClusterView view, BucketOptions fallback, long baseEpoch, ulong planId)
    {
        var (state, epoch) = (view.State, view.State.Ring.Epoch);
        // Nobody waits until a node outside the ring knows of a plan. A plan that only such a node has could win when another one has long been carried out.
        if (state.Members.TryGetValue(view.Self, out var self) && self.Status == MemberStatus.Joining)
            throw new PlanException($"node {view.Self} has not joined yet: commit through a ring member");
        if (epoch != baseEpoch) throw new PlanException($"the ring is at epoch {epoch} now, but the plan was made for epoch {baseEpoch}: plan again");
        var plan = RingPlan.Of(state, fallback, node => IsReachable(view, node));
        return plan.Id == planId ? plan : throw new PlanException(
            "the staged changes, or the reachability of a replaced node, changed since the plan: plan again");
    }

    private static void CheckReplacement(ClusterState state, Member old, NodeId? by)
    {
        if (old.IsGone) throw new PlanException($"node {old.Id} is {Word(old)} already");
        if (by is not { } successor) throw new PlanException($"no node is named to replace {old.Id}");
        var member = Known(state, successor);
        if (member.Status != MemberStatus.Joining) throw new PlanException($"node {successor} is {Word(member)}: a replacement must not have joined yet");
        if (state.Staged.Any(s => s.Key != old.Id && s.Value.By == successor)) throw new PlanException($"node {successor} is staged to replace another node");
    }

    private static Member Known(ClusterState state, NodeId node) => state.Members.TryGetValue(node, out var member)
        ? member : throw new PlanException($"there is no node {node}: members are {string.Join(", ", state.Members.Keys)}");

    private static string Word(Member member) => member.Status.ToString().ToLowerInvariant();
}
