using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Patches;

/// <summary>The refusals of <see cref="BucketOption.Protected"/>.</summary>
internal static class Protection
{
    /// <returns>Null: none of the buckets is protected.</returns>
    public static string? WhyNot(ClusterState state, params IEnumerable<string> buckets) =>
        buckets.FirstOrDefault(name => BucketOption.Protected.Get(state, name) > 0) is not { } bucket ? null
            : $"bucket {bucket} is protected against drops, restores and a shorter TTL: "
                + "turn that off first, with 'dynamo admin bucket NAME --protected off'";

    /// <summary>Judges by the latest setting that any of the nodes knows.</summary>
    /// <returns>Null: none of the buckets is protected.</returns>
    public static string? WhyNot(ClusterState state, IEnumerable<ClusterState> others, IEnumerable<string> buckets)
    {
        var latest = others.Aggregate(state.BucketTable, (table, other) => table.Merge(other.BucketTable));
        return WhyNot(state with { BucketTable = latest }, buckets);
    }

    /// <returns>Null: the patch shortens no TTL of a bucket that stays protected.</returns>
    public static string? WhyNot(ClusterState state, BucketPatch patch, BucketOptions defaults)
    {
        var before = state.OptionsOf(patch.Bucket, defaults);
        var isShorter = patch.Over(before).TtlMs is > 0 and var ttlMs && (before.TtlMs == 0 || ttlMs < before.TtlMs);
        return isShorter && patch[BucketOption.Protected] != 0 ? WhyNot(state, patch.Bucket) : null;
    }
}
