using System.Collections.Immutable;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>Asks the node's anti-entropy to pull one partition's differences from a peer now. Never leaves the process.</summary>
internal sealed record Reconcile(NodeId Peer, int Partition)
{
    /// <summary>The peer gets this node's keys too.</summary>
    internal bool IsTwoWay { get; init; }

    /// <summary>The comparison may end early, with <see cref="Comparison.NeedsStream"/>.</summary>
    internal bool MayStream { get; init; }
}

/// <param name="Reason">For the operator, unless the result is <see cref="Comparison.Equal"/>.</param>
internal sealed record Reconciled(Reconcile Question, Comparison Result, string Reason = "");

/// <summary>A two-way exchange has found that this node lacks most of a peer's keys, and has left them to a stream.</summary>
internal sealed record PartitionLags(int Partition, NodeId Behind);

/// <summary>Asks the anti-entropy of a node that refuses writes to give a peer every record of these partitions now.</summary>
internal sealed record PushRecords(NodeId Peer, ImmutableArray<int> Partitions);

/// <param name="Failure">Null: the peer has stored them all.</param>
internal sealed record RecordsPushed(string? Failure);
