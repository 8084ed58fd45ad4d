using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Backup;

/// <summary>A node's own account of its snapshot, by its view at the time of the snapshot.</summary>
/// <param name="Owned">Partitions that the node serves or has received in full.</param>
/// <param name="Incomplete">Partitions in which the snapshot has a gap or an unreadable record.</param>
/// <param name="MinCopies">The fewest nodes that an acknowledged write is known to be on.</param>
internal sealed record ReplicaCoverage(PartitionSet Owned, PartitionSet Incomplete, int MinCopies, bool HasDamagedHints)
{
    /// <summary>Partitions that the node serves again although no complete replica was left to refill them.</summary>
    public PartitionSet Lost { get; init; }

    /// <summary>The account of an intact store.</summary>
    public static ReplicaCoverage Of(ClusterView view, BucketOptions defaults)
    {
        var placement = new Placement(view, defaults);
        var received = view.State.Ring.Reports.GetValueOrDefault(view.Self);
        var owned = Enumerable.Range(0, view.Ring.PartitionCount).Where(p => placement.IsOwner(view.Self, p)
            // A stored plan that grows a ring to N nodes may have primaries that have received nothing.
            && (!placement.IsIncoming(p) || view.Ring.Owners[p].Contains(view.Self)));
        // Until a change of N is complete, writes have only the copies of the former W.
        var minCopies = view.State.OpenMoves.Select(move => BucketMove.FormerW(view.State, move.Key))
            .Append(Coverage.MinW(view.State, defaults)).Min();
        return new(owned.Aggregate(received, (set, p) => set.Add(p)), PartitionSet.Empty, minCopies, HasDamagedHints: false);
    }
}
