using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>The nodes that are read and written for one bucket's keys in one partition. Made by <see cref="Placement"/>.</summary>
internal readonly struct ReplicaSet
{
    private readonly RingVersion _ring;

    internal ReplicaSet(RingVersion ring, int partition, int n, BucketMove? move = null) =>
        (_ring, Partition, N, Move) = (ring, partition, n, move);

    public int Partition { get; }

    public int N { get; }

    /// <summary>The nodes that count towards R and W; fewer than N in a smaller ring.</summary>
    public ReadOnlySpan<NodeId> Primaries => _ring.Serving.Primaries(Partition, N);

    /// <summary>The primaries, then their fallbacks.</summary>
    public ImmutableArray<NodeId> Walk => _ring.Serving.Walk(Partition);

    /// <summary>The bucket's change of N in progress.</summary>
    internal BucketMove? Move { get; }

    /// <summary>The primaries, then the nodes that were primaries under a former N.</summary>
    internal ReadOnlySpan<NodeId> Holders => _ring.Serving.Primaries(Partition, MaxN);

    /// <summary>The nodes that receive the keys under a plan.</summary>
    internal NodeId[] Incoming =>
        IsMoving ? [.. _ring.To.Primaries(Partition, MaxN).ToArray().Except(Holders.ToArray())] : [];

    /// <summary>The ring or N changes, so requests need a joint quorum.</summary>
    internal bool IsChanging => Move is not null || IsMoving;

    /// <summary>The primaries after the partition's move, which other nodes may use already. Empty without a move.</summary>
    internal ImmutableArray<NodeId> NextPrimaries => IsMoving ? [.. _ring.To.Primaries(Partition, N)] : [];

    private bool IsMoving => !_ring.Incoming(Partition).IsEmpty;

    /// <summary>The nodes that get a write from another data centre.</summary>
    internal NodeId[] Recipients => [.. Holders, .. Incoming];

    private int MaxN => Math.Max(N, Move?.MaxN ?? 0);

    /// <summary>The joint quorum of the primaries, before and after the partition's move.</summary>
    /// <param name="needed">Of each table; all, where a table has fewer.</param>
    internal QuorumGroup[] Groups(int needed) => IsMoving
        ? [QuorumGroup.Of([.. Primaries], needed), QuorumGroup.Of(NextPrimaries, needed)]
        : [QuorumGroup.Of([.. Primaries], needed)];

    /// <summary>The nodes are a write quorum without fallbacks.</summary>
    internal bool IsWritten(IReadOnlyCollection<NodeId> nodes, int w) => QuorumGroup.Shortfall(Groups(w), nodes.Contains) is null;

    /// <summary>
    /// A record may leave a node although some primaries refuse it, as full ones do, if W and a majority of the primaries
    /// hold it. Anti-entropy then brings it to the others.
    /// </summary>
    internal bool IsSafeWithout(IReadOnlyCollection<NodeId> refusers, int w) =>
        QuorumGroup.Shortfall(Groups(Math.Max(w, QuorumRules.Majority(Primaries.Length))), node => !refusers.Contains(node)) is null;

    /// <summary>The node holds the keys once the ring is settled.</summary>
    internal bool WillHold(NodeId node) => _ring.To.IsPrimary(node, Partition, MaxN);

    /// <inheritdoc cref="PreferenceList.Choose"/>
    internal ImmutableArray<Participant> Choose(ClusterView view) =>
        PreferenceList.Choose(_ring.Serving, Partition, N, view.IsHealthy);

    /// <inheritdoc cref="PreferenceList.NextFallback"/>
    /// <remarks>The view may be later than this set, with another partition count.</remarks>
    internal NodeId? NextFallback(ImmutableArray<Participant> taking, ClusterView view) => PreferenceList.NextFallback(
        view.Ring, view.Ring.PartitionOf(_ring.Serving.Tokens(Partition).First), N, taking, view.IsHealthy);
}
