using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Disasters;

/// <summary>
/// The commit numbers that other nodes have reported for their stores. A store that opens with a lower number than a peer
/// remembers for its id has been rolled back, for example to a snapshot of its machine (docs/decisions/identity.md).
/// </summary>
internal sealed class CommitMemory
{
    private const int Keepers = 3;

    // A store takes a new id with every crash.
    private const int MaxIdsPerNode = 16;
    private readonly Dictionary<NodeId, List<(StoreId Store, long Commit)>> _heard = [];

    /// <summary>The nodes that remember this node's commits: the next healthy members of the ring, by name.</summary>
    public static IEnumerable<NodeId> KeepersOf(ClusterView view) => view.State.RingMembers
        .Where(node => node != view.Self && view.IsHealthy(node)).OrderBy(node => (node.CompareTo(view.Self) < 0, node)).Take(Keepers);

    /// <returns>The highest commit reported for the store, this one included.</returns>
    public long Note(NodeId node, StoreId store, long commit)
    {
        var stores = _heard.GetValueOrDefault(node) ?? (_heard[node] = []);
        commit = Math.Max(commit, stores.Find(known => known.Store == store).Commit);
        stores.RemoveAll(known => known.Store == store);
        if (stores.Count == MaxIdsPerNode) stores.RemoveAt(0);
        stores.Add((store, commit));
        return commit;
    }
}
