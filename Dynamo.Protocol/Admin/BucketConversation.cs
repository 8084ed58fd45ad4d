using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Protocol;

// These messages need feature level 0.8.0.

/// <summary>
/// Changes a bucket in one step. A patch with sites is an order to the link actor, which first asks the sites that are left
/// out. Any other patch goes to the gossiper, and is answered by <see cref="BucketSet"/> or <see cref="AdminRefused"/>.
/// </summary>
/// <param name="IsDryRun">The node only validates the patch.</param>
internal sealed record PatchBucket(BucketPatch Patch, bool IsDryRun = false) : IWireMessage
{
    /// <summary>Converts the orders of earlier releases, each of which sets one part.</summary>
    /// <returns>Null: the message changes no bucket.</returns>
    public static PatchBucket? Of(IWireMessage order) => order switch
    {
        SetBucket set => new(new BucketPatch(set.Bucket) { Options = set.Options }),
        SetStaleReads set => new(new BucketPatch(set.Bucket) { AllowsStale = set.IsAllowed }),
        SetFeed set => new(new BucketPatch(set.Bucket) { FeedRetentionMs = set.RetentionMs }),
        ScopeOrder scope => new(new BucketPatch(scope.Bucket) { Sites = scope.Names }),
        _ => order as PatchBucket,
    };

    /// <summary>The orders for a node of an earlier release. Those that only the node can validate come first.</summary>
    public static IEnumerable<IWireMessage> LegacyOrders(BucketPatch patch)
    {
        if (patch.Sites is { } sites) yield return new ScopeOrder(patch.Bucket, sites);
        if (patch.FeedRetentionMs is { } retentionMs) yield return new SetFeed(patch.Bucket, retentionMs);
        if (patch.AllowsStale is { } isAllowed) yield return new SetStaleReads(patch.Bucket, isAllowed);
        if (patch.Options is { } options) yield return new SetBucket(patch.Bucket, options);
    }
}

/// <summary>Asks a gossiper for the state of some buckets, including the parts that a directory of 0.8.0 lacks.</summary>
internal sealed record BucketStatesRequest(ImmutableArray<string> Buckets) : IWireMessage
{
    /// <summary>A node ignores further names, so that its response fits a frame.</summary>
    public const int MaxBuckets = 50;
}

internal sealed record BucketStates(ImmutableArray<BucketReport> Buckets) : IWireMessage;

/// <param name="Entry">Version 0 stands for the cluster's defaults.</param>
internal sealed record BucketReport(
    string Name, BucketEntry Entry, StaleChoice Stale, FeedSetting Feed, Revised<string>? Sites, BucketMove? Move);
