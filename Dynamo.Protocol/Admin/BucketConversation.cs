using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Protocol;

/// <summary>
/// Changes a bucket in one step. A patch with sites is an order to the link actor, which first asks the sites that are left
/// out. Any other patch goes to the gossiper, and is answered by <see cref="BucketSet"/> or <see cref="AdminRefused"/>.
/// Needs feature level 0.9.0.
/// </summary>
/// <param name="IsDryRun">The node only validates the patch.</param>
internal record PatchBucket(BucketPatch Patch, bool IsDryRun = false) : IWireMessage
{
    /// <summary>False for a dry run, and for an outdated <see cref="BucketPatch.IfVersion"/>, which gets version 0.</summary>
    public bool WasTried(IWireMessage response) => !IsDryRun && !(Patch.IfVersion is not null && response is BucketSet { Version: 0 });

    /// <summary>Converts the orders of earlier releases, each of which sets one part.</summary>
    /// <returns>Null: the message changes no bucket.</returns>
    public static PatchBucket? Of(IWireMessage order) => order switch
    {
        SetBucket set => new(new BucketPatch(set.Bucket).With(set.Options)),
        SetStaleReads set => new(new BucketPatch(set.Bucket).With(BucketOption.AllowStale, set.IsAllowed ? 1 : 0)),
        SetFeed set => new(new BucketPatch(set.Bucket).With(BucketOption.Feed, set.RetentionMs)),
        ScopeOrder scope => new(new BucketPatch(scope.Bucket) { Sites = scope.Names }),
        _ => order as PatchBucket,
    };

    /// <summary>The orders for a level below 0.8.0. Those that only the node can validate come first.</summary>
    public static IEnumerable<IWireMessage> LegacyOrders(BucketPatch patch)
    {
        if (patch.Sites is { } sites) yield return new ScopeOrder(patch.Bucket, sites);
        if (patch[BucketOption.Feed] is { } retentionMs) yield return new SetFeed(patch.Bucket, retentionMs);
        if (patch[BucketOption.AllowStale] is { } choice) yield return new SetStaleReads(patch.Bucket, choice != 0);
        if (patch.SetsFields) yield return new SetBucket(patch.Bucket, patch.Over(BucketOptions.Default));
    }
}

/// <summary>The format of feature level 0.8.0, which has all fields of the options or none.</summary>
internal sealed record PatchWholeBucket(BucketPatch Patch, bool IsDryRun = false) : PatchBucket(Patch, IsDryRun);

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
