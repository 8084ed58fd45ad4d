namespace Dynamo.Core.Membership;

/// <summary>Whether a get or listing that misses its quorum is served from the replicas that respond.</summary>
internal enum StaleReads : byte
{
    Never,

    /// <summary>If the operator has allowed stale reads of the bucket.</summary>
    AsBucket,

    Allowed,
}

/// <summary>The buckets' choices of stale reads in a cluster's state.</summary>
internal static class StaleReadRules
{
    public const string Hint = "with allow-stale, a get or listing is served from the replicas that respond";

    public static bool Allow(this StaleReads asked, ClusterState state, string bucket) =>
        (asked == StaleReads.Allowed || (asked == StaleReads.AsBucket && state.AllowsStale(bucket)))
        && !state.IsLinearizable(bucket);

    public static bool AllowsStale(this ClusterState state, string bucket) => state.BucketTable[bucket].Stale.IsAllowed;

    /// <summary>An operator has turned stale reads of the bucket on or off.</summary>
    public static bool HasStaleChoice(this ClusterState state, string bucket) => state.BucketTable[bucket].Stale != default;

    public static IEnumerable<string> StaleBuckets(this ClusterState state) =>
        state.BucketTable.Records.Keys.Where(state.AllowsStale);

    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) Set(ClusterState state, string bucket, bool isAllowed)
    {
        var before = state.BucketTable[bucket].Stale;
        var after = before.With(isAllowed);
        if (after == before) return (state, null);
        var holders = state.BucketTable.Records.Keys.Where(state.HasStaleChoice);
        return BucketTable.WhyFull(bucket, holders, "a choice of stale reads") is { } full ? (state, full)
            : (state.With(bucket, new BucketState(Stale: after)), null);
    }
}
