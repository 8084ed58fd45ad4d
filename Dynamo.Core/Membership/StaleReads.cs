using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>Whether a get or listing that misses its quorum is served from the replicas that respond.</summary>
public enum StaleReads : byte
{
    Never,

    /// <summary>If the operator has allowed stale reads of the bucket.</summary>
    AsBucket,

    Allowed,
}

/// <summary>
/// A bucket's choice of stale reads. Old clients reject new flags in bucket options, so the choice is gossiped like the
/// <see cref="ClusterHeader"/>: as a withdrawn change of an impossible node name. An odd version allows stale reads.
/// </summary>
internal static class StaleReadRules
{
    public const string Hint = "with allow-stale, a get or listing is served from the replicas that respond";

    private const string Prefix = "#stale ";

    public static bool Allow(this StaleReads asked, ClusterState state, string bucket) =>
        asked == StaleReads.Allowed || (asked == StaleReads.AsBucket && state.AllowsStale(bucket));

    public static bool AllowsStale(this ClusterState state, string bucket) => VersionOf(state, bucket) % 2 == 1;

    /// <summary>An operator has allowed stale reads of the bucket, now or earlier.</summary>
    public static bool HasStaleChoice(this ClusterState state, string bucket) => VersionOf(state, bucket) > 0;

    public static IEnumerable<string> StaleBuckets(this ClusterState state) =>
        from entry in state.Changes.Keys
        where entry.Name.StartsWith(Prefix, StringComparison.Ordinal) && state.AllowsStale(entry.Name[Prefix.Length..])
        select entry.Name[Prefix.Length..];

    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) Set(ClusterState state, string bucket, bool isAllowed)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } reason) return (state, reason);
        if (state.AllowsStale(bucket) == isAllowed) return (state, null);
        var version = VersionOf(state, bucket);
        return version == 0 && state.Changes.Count - state.Members.Count >= BucketChange.MaxBuckets
            ? (state, $"bucket {bucket}: the limit of {BucketChange.MaxBuckets} buckets with a choice of stale reads is reached")
            : (state.With(EntryOf(bucket), new StagedChange(0, version + 1, ChangeKind.None)), null);
    }

    private static NodeId EntryOf(string bucket) => new(Prefix + bucket);

    private static long VersionOf(ClusterState state, string bucket) => state.Changes.GetValueOrDefault(EntryOf(bucket))?.Version ?? 0;
}
