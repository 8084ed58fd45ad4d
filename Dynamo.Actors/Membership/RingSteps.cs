using Dynamo.Core.Ring;

namespace Dynamo.Actors.Membership;

// Sent by the transfer actors to the gossiper, through the node's root. They never leave the process.

/// <summary>This node holds all of a partition that the plan assigns to it.</summary>
public sealed record PartitionReceived(long Epoch, ulong PlanId, int Partition);

/// <summary>This node is leaving, owns nothing, and holds nothing that others still need.</summary>
public sealed record HandedAllOff
{
    public static readonly HandedAllOff Instance = new();
}

/// <summary>This node has backfilled every bucket whose N has changed, as of a cluster state.</summary>
internal sealed record Backfilled(ulong StateHash);

/// <summary>All nodes have backfilled, as of a cluster state.</summary>
internal sealed record ResizesCompleted(ulong StateHash);
