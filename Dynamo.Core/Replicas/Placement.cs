using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>
/// Says which nodes hold a key or a partition, under each bucket's N and any change in progress
/// (docs/decisions/membership.md). Requests and background jobs ask here, and do not read the ring's tables.
/// </summary>
/// <param name="fallback">The options of a bucket that has none of its own.</param>
internal sealed class Placement(ClusterView view, BucketOptions fallback)
{
    public ClusterView View => view;

    /// <summary>Each N in use, ascending. A former N is in use until its bucket has moved.</summary>
    internal int[] Sizes => field ??=
        [.. view.State.ReplicaCounts(fallback).Union(view.State.OpenMoves.SelectMany(move => move.Value.FormerNs)).Order()];

    /// <summary>Two nodes with the same id agree on the owners of every key.</summary>
    /// <returns>0: the ring or an N is changing.</returns>
    internal static uint SettledId(ClusterState state) =>
        state.Ring is not { IsSettled: true, To.IsNone: false } || state.OpenMoves.Any() ? 0
        : 1 | (uint)XxHash3.HashToUInt64(MemoryMarshal.AsBytes<long>(
            [state.Ring.Epoch, (long)state.Ring.PlanId, state.BucketTable.LastMoves.Values.Sum(move => move.Generation)]));

    /// <summary>The partitions that a plan gives the node, and that it does not serve yet.</summary>
    internal static IEnumerable<int> IncomingPartitions(ClusterView of) =>
        Enumerable.Range(0, of.Ring.PartitionCount).Where(partition => of.State.Ring.IsIncoming(of.Self, partition));

    /// <param name="state">Has a ring.</param>
    /// <param name="n">The N of the key's bucket.</param>
    public static ReplicaSet For(ClusterState state, StorageKey key, int n) =>
        new(state.Ring, state.Ring.Serving.PartitionOf(key.Token), n,
            state.BucketTable.LastMoves.IsEmpty ? null : state.OpenMoveOf(key.Bucket));

    internal static ReplicaSet For(ClusterState state, string bucket, int partition, int n) =>
        new(state.Ring, partition, n, state.OpenMoveOf(bucket));

    /// <summary>The replicas of any bucket with this N.</summary>
    internal static ReplicaSet For(ClusterState state, int partition, int n) => new(state.Ring, partition, n);

    public ReplicaSet For(StorageKey key) => For(view.State, key, view.State.ReplicasOf(key, fallback));

    /// <summary>The owners of any bucket's keys in the partition.</summary>
    public ImmutableArray<NodeId> Owners(int partition) => [.. view.Ring.Primaries(partition, Sizes[^1])];

    /// <summary>The owners that are not healthy now.</summary>
    public ImmutableArray<NodeId> Silent(int partition) => [.. Owners(partition).Where(o => !view.IsHealthy(o))];

    /// <summary>The node owns some bucket's keys in the partition.</summary>
    public bool IsOwner(NodeId node, int partition) => view.Ring.IsPrimary(node, partition, Sizes[^1]);

    public bool IsOwner(NodeId node, StorageKey key) => For(key).Holders.Contains(node);

    /// <summary>This node may be asked to compare the partition.</summary>
    /// <remarks>The ring's lists are as long as the largest N was when they were planned: a transfer compares with all of them.</remarks>
    public bool IsInList(int partition) => Listed(partition).Contains(view.Self);

    /// <summary>A plan gives this node the partition, which it does not serve yet.</summary>
    public bool IsIncoming(int partition) => view.State.Ring.IsIncoming(view.Self, partition);

    /// <summary>For each N under which a plan makes this node a primary, the current primaries that are not gone.</summary>
    internal NodeId[][] SourcesOf(int partition) =>
    [
        .. from n in Sizes
           let replicas = For(view.State, partition, n)
           where replicas.WillHold(view.Self) && !replicas.Primaries.Contains(view.Self)
           select replicas.Primaries.ToArray().Where(node => !view.State.IsGone(node)).ToArray(),
    ];

    /// <summary>An owner that is down, and without which the move could leave a write behind.</summary>
    internal NodeId? AwaitedSourceOf(int partition) =>
        DownBesideRemoved(partition).Concat(DownAndDeparting(partition)).Cast<NodeId?>().FirstOrDefault();

    /// <summary>
    /// The nodes that can send the partition. An unknown node counts: the ring may arrive before the members.
    /// </summary>
    internal NodeId[] SendersOf(int partition) => [.. view.Ring.Owners[partition].Where(node => !view.State.IsGone(node))];

    /// <summary>The nodes that receive the partition under a plan.</summary>
    public ImmutableArray<NodeId> ReceiversOf(int partition) => view.State.Ring.Incoming(partition);

    /// <summary>This node owns some bucket's keys in the partition, or is about to.</summary>
    public bool IsMine(int partition) => IsOwner(view.Self, partition) || IsIncoming(partition);

    /// <summary>Some bucket has so few replicas that this node is no owner of its keys in the partition.</summary>
    public bool IsOwnerOfSomeOnly(int partition) =>
        IsOwner(view.Self, partition) && !IsIncoming(partition) && !view.Ring.IsPrimary(view.Self, partition, Sizes[0]);

    /// <summary>The buckets whose N is too small to make this node an owner in the partition.</summary>
    /// <returns>Null: that holds for the default N, and so for buckets that the cluster state does not name.</returns>
    internal string[]? UnownedBuckets(int partition) => !view.Ring.IsPrimary(view.Self, partition, fallback.Quorum.N) ? null :
    [
        .. from bucket in view.State.Buckets
           where !For(view.State, bucket.Key, partition, bucket.Value.Options.Quorum.N).Holders.Contains(view.Self)
           select bucket.Key,
    ];

    /// <summary>This node owns the key in the ring that a plan leads to. Late in a partition's list it owns no keys of buckets with few replicas.</summary>
    public bool IsToOwn(StorageKey key) => For(key).WillHold(view.Self);

    /// <summary>The peer and this node both own the key, or are about to.</summary>
    public bool AreBothOwners(NodeId peer, StorageKey key) => For(key) is var replicas
        && (replicas.Holders.Contains(peer) || replicas.Incoming.Contains(peer))
        && (replicas.Holders.Contains(view.Self) || IsIncoming(replicas.Partition));

    /// <summary>The owners, and any further nodes of a list that was planned for a larger N.</summary>
    public ReadOnlySpan<NodeId> Listed(int partition) =>
        view.Ring.Primaries(partition, Math.Max(Sizes[^1], view.Ring.Owners[partition].Length));

    // A write of a removed owner may have only one other copy, as after a lost disk.
    private IEnumerable<NodeId> DownBesideRemoved(int partition) =>
        view.Ring.Owners[partition].Any(node => PossibleLoss.IsRemoved(view.State, node))
            ? SendersOf(partition).Where(node => !view.IsHealthy(node)) : [];

    // While W of a bucket's primaries are down, a write may be on those alone, and the new primaries would have fewer than W
    // copies without the departing ones.
    private IEnumerable<NodeId> DownAndDeparting(int partition) =>
        from quorum in view.State.Quorums(fallback)
        let replicas = For(view.State, partition, quorum.N)
        where replicas.Incoming.Contains(view.Self)
        let down = replicas.Primaries.ToArray().Where(node => !view.IsHealthy(node) && !view.State.IsGone(node))
        where down.Count() >= quorum.W
        from node in down.Except(replicas.NextPrimaries)
        select node;
}
