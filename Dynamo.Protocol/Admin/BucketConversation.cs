using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Protocol;

/// <summary>
/// Changes a bucket in one step. A patch with sites is an order to the link actor, which first asks the sites that are left
/// out. Any other patch goes to the gossiper, and is answered by <see cref="BucketSet"/> or <see cref="AdminRefused"/>.
/// </summary>
/// <param name="IsDryRun">The node only validates the patch.</param>
internal sealed record PatchBucket(BucketPatch Patch, bool IsDryRun = false) : IWireMessage
{
    /// <summary>False for a dry run, and for an outdated <see cref="BucketPatch.IfVersion"/>, which gets version 0.</summary>
    public bool WasTried(IWireMessage response) => !IsDryRun && !(Patch.IfVersion is not null && response is BucketSet { Version: 0 });
}

/// <summary>Asks a gossiper for the state of some buckets, including the parts that a directory may lack.</summary>
internal sealed record BucketStatesRequest(ImmutableArray<string> Buckets) : IWireMessage
{
    /// <summary>A node ignores further names, so that its response fits a frame.</summary>
    public const int MaxBuckets = 50;
}

internal sealed record BucketStates(ImmutableArray<BucketReport> Buckets) : IWireMessage;

/// <param name="Entry">Version 0 stands for the cluster's defaults.</param>
internal sealed record BucketReport(
    string Name, BucketEntry Entry, StaleChoice Stale, FeedSetting Feed, Revised<string>? Sites, BucketMove? Move);
