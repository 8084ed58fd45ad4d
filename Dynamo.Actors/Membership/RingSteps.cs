using System.Collections.Immutable;
using Dynamo.Core.Membership;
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

/// <summary>This node has handed off its keys of a bucket whose N has changed. The move has its report.</summary>
internal sealed record BucketMoved(string Bucket, BucketMove Move);

/// <summary>
/// A majority of some replicas has lost data under these N. The gossiper returns the message once the feeds have new ids.
/// </summary>
internal sealed record RenewFeeds(ImmutableArray<int> Sizes);
