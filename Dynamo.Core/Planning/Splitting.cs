using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Planning;

/// <summary>
/// Stages a doubling of the partition count. Both halves of a partition keep its owners, so no record moves
/// (docs/decisions/membership.md). The header's mark is an <see cref="EpochCount"/> that is odd while a split is staged.
/// </summary>
internal static class Splitting
{
    // With fewer partitions for each node, one partition more or less changes a share by several per cent.
    private const int MinPartitionsPerNode = 10;

    public static bool IsStaged(ClusterState state) =>
        state.Header.SplitMark % 2 == 1 && EpochCount.EpochOf(state.Header.SplitMark) == state.Ring.Epoch;

    /// <summary>The serving ring, in the partitions that the staged plan will have.</summary>
    public static HashRing Source(ClusterState state) => IsStaged(state) ? state.Ring.Serving.Doubled() : state.Ring.Serving;

    public static bool IsAdvisable(HashRing ring) =>
        ring.PartitionCount < Math.Min(HashRing.MaxPartitions, MinPartitionsPerNode * ring.Nodes.Count);

    /// <exception cref="PlanException">The ring cannot be split now.</exception>
    public static ClusterState Stage(ClusterState state)
    {
        Check(state);
        return IsStaged(state) ? state
            : Marked(state, Math.Max(state.Header.SplitMark, EpochCount.First(state.Ring.Epoch)) | 1);
    }

    public static ClusterState Clear(ClusterState state) => IsStaged(state) ? Marked(state, state.Header.SplitMark + 1) : state;

    /// <exception cref="PlanException">The ring cannot be split now.</exception>
    public static void Check(ClusterState state)
    {
        var reason = state.Ring.To.IsNone ? "there is no ring yet"
            : !state.Ring.IsSettled ? $"the change of epoch {state.Ring.Epoch} is in progress: wait for it"
            : state.Ring.To.PartitionCount == HashRing.MaxPartitions ? $"{HashRing.MaxPartitions} partitions are the limit"
            : state.Links.HasPeers ? "linked data centres need equal partition counts: unlink them for a split"
            : null;
        if (reason is not null) throw new PlanException(reason);
    }

    private static ClusterState Marked(ClusterState state, long mark) => state.With(state.Header with { SplitMark = mark });
}
