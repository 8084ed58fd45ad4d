using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Backup;

/// <summary>
/// Decides whether snapshots hold every acknowledged write. W nodes hold each write, and in a sloppy quorum any node
/// may be one of them. So a partition is covered if fewer than W nodes are missing or incomplete, and an owner was read.
/// </summary>
/// <param name="state">From before the snapshots.</param>
/// <param name="read">The nodes that were read. All other <see cref="Holders"/> are missing.</param>
internal sealed class Coverage(ClusterState state, BucketOptions defaults, IReadOnlyDictionary<NodeId, ReplicaCoverage> read)
{
    private readonly NodeId[] _missing = [.. Holders(state).Where(node => !read.ContainsKey(node))];
    private readonly int _maxN = state.MaxReplicas(defaults);

    /// <inheritdoc cref="ReplicaCoverage.MinCopies"/>
    public int MinCopies { get; } = read.Values.Select(node => node.MinCopies).Append(MinW(state, defaults)).Min();

    /// <summary>The partitions that may lack acknowledged writes.</summary>
    public IEnumerable<int> Uncovered => Enumerable.Range(0, state.Ring.Serving.PartitionCount).Where(p => !Covers(p));

    public IEnumerable<NodeId> NodesWithLosses => read.Where(node => node.Value.Lost.Count > 0).Select(node => node.Key);

    /// <summary>The nodes that a backup must read: all that may hold data.</summary>
    public static IReadOnlySet<NodeId> Holders(ClusterState state) => state.Holders.Select(m => m.Id).Union(state.Ring.Serving.Nodes).ToHashSet();

    /// <summary>The nodes that were read, but may lack writes of the partition that they acknowledged.</summary>
    public IEnumerable<NodeId> Incomplete(int partition) =>
        from node in read
        where node.Value.HasDamagedHints || (node.Value.Incomplete.Contains(partition)
            && (node.Value.Owned.Contains(partition) || Placement.For(state, partition, _maxN).Primaries.Contains(node.Key)))
        select node.Key;

    /// <summary>The nodes to copy. An incomplete replica may hold deleted values, so it is only a last resort.</summary>
    public IEnumerable<NodeId> Sources(int partition) => Covers(partition) ? Complete(partition) : read.Keys;

    /// <summary>The nodes that may be the only holders of a write to an uncovered partition.</summary>
    /// <returns>None: any record may be missing, since no complete replica was read.</returns>
    internal NodeId[] Suspects(int partition) =>
        HasCompleteReplica(partition) ? [.. _missing.Concat(Incomplete(partition)).Order()] : [];

    internal static int MinW(ClusterState state, BucketOptions defaults) =>
        state.Quorums(defaults).Min(quorum => quorum.W);

    private IEnumerable<NodeId> Complete(int partition) => read.Keys.Except(Incomplete(partition));

    private bool Covers(int partition) =>
        _missing.Length + Incomplete(partition).Count() < MinCopies && HasCompleteReplica(partition);

    private bool HasCompleteReplica(int partition) => !read.Values.Any(node => node.Lost.Contains(partition))
        && Complete(partition).Any(node => read[node].Owned.Contains(partition));
}
