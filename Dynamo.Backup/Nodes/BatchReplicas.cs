using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>The replicas and quorums of a batch of keys, by index in the batch. Quorums are joint while the ring or N changes.</summary>
internal sealed class BatchReplicas
{
    private readonly Owners[] _keys;

    public BatchReplicas(ClusterDirectory cluster, IEnumerable<StorageKey> keys)
    {
        var (view, shared) = (new ClusterView(cluster.Node, cluster.State, []), new Dictionary<(string, int), Owners>());
        _keys = [.. keys.Select(key =>
        {
            var place = (key.Bucket, view.Ring.PartitionOf(key.Token));
            return shared.GetValueOrDefault(place) ?? (shared[place] = OwnersOf(view, key, cluster));
        })];
    }

    public IEnumerable<NodeId> Nodes => _keys.SelectMany(key => key.Recipients).Distinct();

    public List<int> KeysOf(NodeId node) =>
        [.. Enumerable.Range(0, _keys.Length).Where(i => _keys[i].Recipients.Contains(node))];

    public NodeId[] RecipientsOf(int index) => _keys[index].Recipients;

    public int WriteQuorum(int index) => Math.Min(_keys[index].W, _keys[index].Replicas.Primaries.Length);

    public bool IsChanging(int index) => _keys[index].Replicas.IsChanging;

    public bool IsWritten(int index, IReadOnlyCollection<NodeId> stored) =>
        IsAll(index, stored) || _keys[index].Replicas.IsWritten(stored, _keys[index].W);

    /// <summary>The responses that a read has and needs in order to overlap every write quorum, in the group that lacks the most.</summary>
    /// <returns>Null: it is unknown whether the bucket's N is changing.</returns>
    public (int Responses, int Needed)? ReadQuorum(int index, IReadOnlyCollection<NodeId> responded) =>
        _keys[index].ReadGroups is not { } groups ? null
        : IsAll(index, responded) ? (responded.Count, responded.Count) : groups
            .Select(group => (Responses: group.Nodes.Count(responded.Contains), group.Needed)).MinBy(g => g.Responses - g.Needed);

    private static Owners OwnersOf(ClusterView view, StorageKey key, ClusterDirectory cluster)
    {
        var rules = cluster.State.OptionsOf(key.Bucket, cluster.Defaults).Quorum;
        var replicas = Placement.For(cluster.State, key, rules.N);
        return new Owners(
            replicas, rules.W, replicas.Recipients,
            cluster.State.MoveOf(key.Bucket) is null ? null
                : ReadQuorums.Of(view, key.Bucket, rules, replicas.Partition, ReadPurpose.Restore));
    }

    // The usual case, which needs no counting.
    private bool IsAll(int index, IReadOnlyCollection<NodeId> nodes)
    {
        foreach (var recipient in _keys[index].Recipients)
            if (!nodes.Contains(recipient)) return false;
        return true;
    }

    private sealed record Owners(ReplicaSet Replicas, int W, NodeId[] Recipients, QuorumGroup[]? ReadGroups);
}
