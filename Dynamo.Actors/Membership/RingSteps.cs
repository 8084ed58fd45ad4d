using Dynamo.Core.Membership;

namespace Dynamo.Actors.Membership;

// Sent by the transfer actors to the gossiper, through the node's root. They never leave the process.

/// <summary>This node holds all of a partition that the plan assigns to it.</summary>
internal sealed record PartitionReceived(long Epoch, ulong PlanId, int Partition);

/// <summary>This node is leaving, owns nothing, and holds nothing that others still need.</summary>
internal sealed record HandedAllOff
{
    public static readonly HandedAllOff Instance = new();
}

/// <summary>This node has handed off its keys of a bucket whose N has changed. The move has its report.</summary>
internal sealed record BucketMoved(string Bucket, BucketMove Move);

/// <summary>A feature's change of the cluster state. The gossiper returns the message once its view has the change.</summary>
/// <param name="Apply">Runs in the gossiper, so it must capture only immutable values.</param>
internal sealed record ChangeState(Func<ClusterState, ClusterState> Apply);
