using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>Asks the node's anti-entropy to pull one partition's differences from a peer now. Never leaves the process.</summary>
public sealed record Reconcile(NodeId Peer, int Partition)
{
    /// <summary>The peer gets this node's keys too.</summary>
    internal bool IsTwoWay { get; init; }

    /// <summary>The comparison may end early, with <see cref="Comparison.NeedsStream"/>.</summary>
    internal bool MayStream { get; init; }
}

/// <param name="Reason">For the operator, unless the result is <see cref="Comparison.Equal"/>.</param>
public sealed record Reconciled(Reconcile Question, Comparison Result, string Reason = "");

/// <summary>A two-way exchange has found that this node lacks most of a peer's keys, and has left them to a stream.</summary>
internal sealed record PartitionLags(int Partition, NodeId Behind);
