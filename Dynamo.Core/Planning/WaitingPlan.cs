using System.Collections.Immutable;
using System.IO.Hashing;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Planning;

/// <summary>
/// An order to commit the staged changes once every member has heard of it (docs/decisions/membership.md). It is no part
/// of the ring, so it changes no quorum and holds up no other job. Any other staged change or plan drops it.
/// </summary>
/// <param name="Number">Rises with each order.</param>
/// <param name="Removed">See <see cref="RingPlan.Removed"/>.</param>
internal sealed record WaitingPlan(long Number, ImmutableArray<NodeId> Removed)
{
    /// <returns>Null: no plan is waiting.</returns>
    public static WaitingPlan? Of(ClusterState state)
    {
        var (number, value) = state.Entries[EntryTag.WaitingPlan, ""];
        if (value.Length < sizeof(ulong)) return null;
        var from = new ByteReader(value);
        if (from.Fixed64() != HashOfStaged(state)) return null;
        // One flag for each staged change.
        var removed = state.Staged.Zip(from.Rest.ToArray()).Where(change => change.Second == 1);
        return new(number, [.. removed.Select(change => change.First.Key)]);
    }

    public static ClusterState Order(ClusterState state, RingPlan plan, NodeId self)
    {
        var to = new ByteWriter();
        to.Fixed64(HashOfStaged(state));
        foreach (var (node, _) in state.Staged) to.Bool(plan.Removed.Contains(node));
        // An order for a later ring wins, also over one that this node has not seen.
        var number = Math.Max(state.Entries[EntryTag.WaitingPlan, ""].Version + 1, EpochCount.First(state.Ring.Epoch));
        return state.With(state.Entries
            .With(EntryTag.WaitingPlan, "", new(number, to.ToArray())).With(EntryTag.PlanHeard, self.Name, new(number)));
    }

    /// <summary>Acknowledges the order, and commits the plan once all have. Nodes that both do so make the same ring.</summary>
    public static ClusterState Advance(ClusterState state, NodeId self, BucketOptions defaults)
    {
        if (Of(state) is not { } order) return state;
        state = state.With(state.Entries.With(EntryTag.PlanHeard, self.Name, new(order.Number)));
        if (order.Awaited(state).Any() || !order.IsVoter(state, self)) return state;
        try
        {
            return RingPlan.Of(state, defaults, node => !order.Removed.Contains(node)).Commit(state, self, _ => true);
        }
        catch (PlanException) when (!state.Ring.IsSettled)
        {
            // This node has yet to hear that the previous change has ended.
            return state;
        }
        catch (PlanException)
        {
            return state.With(state.Entries.With(EntryTag.WaitingPlan, "", new(order.Number + 1)));
        }
    }

    /// <summary>The members that have not been up since the order.</summary>
    public IEnumerable<NodeId> Awaited(ClusterState state) =>
        RingPlan.Voters(state, Removed).Where(node => state.Entries[EntryTag.PlanHeard, node.Name].Version < Number);

    /// <summary>The node is in the ring, and nothing moves before it has acknowledged the plan.</summary>
    public bool IsVoter(ClusterState state, NodeId node) => state.RingMembers.Contains(node) && !Removed.Contains(node);

    private static ulong HashOfStaged(ClusterState state)
    {
        var to = new ByteWriter();
        to.Count(state.Ring.Epoch);
        to.Count(state.Header.SplitMark);
        foreach (var (node, change) in state.Staged)
        {
            to.Text(node.Name);
            to.Count(change.Version);
            to.Byte((byte)change.Kind);
            to.Text(change.By?.Name ?? "");
        }
        return XxHash3.HashToUInt64(to.Written);
    }
}
