using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>The primaries and quorums of a batch of keys, by index in the batch.</summary>
internal sealed class BatchReplicas(ClusterDirectory cluster, IEnumerable<StorageKey> keys)
{
    private readonly (NodeId[] Primaries, int W)[] _keys = [.. keys.Select(key => Place(cluster, key))];

    public IEnumerable<NodeId> Nodes => _keys.SelectMany(key => key.Primaries).Distinct();

    public List<int> KeysOf(NodeId node) =>
        [.. Enumerable.Range(0, _keys.Length).Where(i => _keys[i].Primaries.Contains(node))];

    public int WriteQuorum(int index) => _keys[index].W;

    public int ReadQuorum(int index) => _keys[index].Primaries.Length - _keys[index].W + 1;

    private static (NodeId[], int) Place(ClusterDirectory cluster, StorageKey key)
    {
        var quorum = cluster.State.OptionsOf(key.Bucket, cluster.Defaults).Quorum;
        var primaries = Placement.For(cluster.State, key, quorum.N).Primaries.ToArray();
        return (primaries, Math.Min(quorum.W, primaries.Length));
    }
}
