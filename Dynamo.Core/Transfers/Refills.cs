using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// Decides when a store's gaps close (docs/decisions/refills.md). A lost write may have only one other copy, so a
/// partition is complete after a comparison with every other owner.
/// </summary>
internal sealed class Refills(ClusterView view, BucketOptions defaults, StoreGaps gaps)
{
    private readonly Placement _owners = new(view, defaults);

    public StoreGaps Gaps => gaps;

    /// <summary>The partitions that this node owns and for which it counts in no read.</summary>
    public IEnumerable<int> Incomplete => !IsDue ? [] : Enumerable.Range(0, view.Ring.PartitionCount)
        .Where(p => _owners.IsInList(p) && view.Ring.Tokens(p) is var (first, last) && gaps.Overlaps(first, last));

    /// <summary>The remaining gaps are in partitions that this node can get only through a move.</summary>
    public bool MayCloseAll => IsDue && view.State.Ring.IsSettled && !view.State.OpenMoves.Any() && !Incomplete.Any();

    /// <summary>The nodes that are down and hold up a refill.</summary>
    public IEnumerable<NodeId> Awaited => Incomplete.SelectMany(PeersOf).Distinct().Where(n => !view.IsHealthy(n)).Order();

    private bool IsDue => gaps is { IsEmpty: false, IsNewStore: false } && !view.IsInDoubt && KnowsMajority(view.State);

    /// <summary>False for a founder that has made a ring on its own, perhaps unaware of the cluster that it was in.</summary>
    public static bool KnowsMajority(ClusterState state) =>
        2 * state.UnmetOwners.Count() < state.Ring.To.Nodes.Count();

    /// <summary>The other owners. A founder that never started holds nothing.</summary>
    public NodeId[] PeersOf(int partition) =>
    [
        .. _owners.Owners(partition).Where(n => n != view.Self && !view.State.IsGone(n) && !view.State.IsUnmetOwner(n)),
    ];

    /// <summary>The largest N in use under which this node owns the partition and no owner was complete; 0: none.</summary>
    public int LostUpToN(int partition, IReadOnlyCollection<NodeId> complete) =>
        _owners.Sizes.LastOrDefault(n => Placement.For(view.State, partition, n).Primaries is var primaries
            && primaries.Contains(view.Self) && !primaries.ContainsAny([.. complete]));
}
