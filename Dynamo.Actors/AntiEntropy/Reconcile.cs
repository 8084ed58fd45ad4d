using Dynamo.Core.Ring;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>Asks the node's anti-entropy to compare one partition with a peer now. Never leaves the process.</summary>
public sealed record Reconcile(NodeId Peer, int Partition)
{
    /// <summary>The comparison is throttled, and fails if it skips a record or leaves the partition to a stream.</summary>
    internal bool IsRefill { get; init; }
}

/// <param name="Failure">Null: this node now has every key that the peer held when the comparison began, and vice versa.</param>
public sealed record Reconciled(Reconcile Question, string? Failure);

/// <summary>Asks the node's transfers to stream a partition of which this node lacks most keys.</summary>
internal sealed record Refill(NodeId From, int Partition);

/// <summary>The partitions that the node's transfers refill now. Anti-entropy leaves them out meanwhile.</summary>
internal sealed record Refilling(IReadOnlySet<int> Partitions);
