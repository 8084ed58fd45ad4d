using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Dynamo.Core.Feeds;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Indexes;

/// <summary>
/// The nodes that follow the slices of a bucket's feed for its declared indexes, by rendezvous hashing over those that seem up.
/// Views need not agree, since overlapping owners only repeat writes.
/// </summary>
internal sealed class SliceOwners
{
    // Each owner polls every member and has all rows scanned, so the cost of polling grows with their number.
    private const int MaxOwners = 16;

    // The owner of each slice, then its standby.
    private readonly NodeId[][] _ranked;

    public SliceOwners(IEnumerable<NodeId> healthy, string bucket)
    {
        var nodes = healthy.Select(node => (Node: node, Hash: XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{node} {bucket}"))))
            .OrderBy(candidate => candidate.Hash).Take(MaxOwners).ToArray();
        Nodes = [.. nodes.Select(candidate => candidate.Node)];
        _ranked =
        [
            .. Enumerable.Range(0, SliceSet.Total).Select(slice =>
                nodes.OrderBy(candidate => HashOf(candidate.Hash, slice)).Take(2).Select(candidate => candidate.Node).ToArray()),
        ];
    }

    /// <summary>Those that may own a slice.</summary>
    public IReadOnlyList<NodeId> Nodes { get; }

    public static SliceOwners Of(ClusterView view, string bucket) => new(view.State.RingMembers.Where(view.IsHealthy), bucket);

    public SliceSet OwnedBy(NodeId node) => Where(ranked => ranked is [var owner, ..] && owner == node);

    /// <summary>The slices for which a node is the standby, by their owner.</summary>
    public (NodeId Owner, SliceSet Slices)[] BackedBy(NodeId node) =>
    [
        .. from owner in Nodes
           let slices = Where(ranked => ranked is [var first, var second] && first == owner && second == node)
           where !slices.IsEmpty
           select (owner, slices),
    ];

    private static ulong HashOf(ulong node, int slice) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes([node, (ulong)slice]));

    private SliceSet Where(Func<NodeId[], bool> selects) => Enumerable.Range(0, SliceSet.Total)
        .Where(slice => selects(_ranked[slice])).Aggregate(default(SliceSet), (all, slice) => all.Union(SliceSet.Of(slice)));
}
