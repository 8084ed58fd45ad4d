using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Patches;

/// <summary>
/// The refusals of <see cref="BucketOption.Protected"/>. A majority of the ring's members saves a protection, so any half
/// of them knows it.
/// </summary>
internal static class Protection
{
    /// <returns>Null: none of the buckets is protected.</returns>
    public static string? WhyNot(ClusterState state, params IEnumerable<string> buckets) =>
        buckets.FirstOrDefault(name => BucketOption.Protected.Get(state, name) > 0) is not { } bucket ? null
            : $"bucket {bucket} is protected against drops, restores and a shorter TTL: "
                + "turn that off first, with 'dynamo admin bucket NAME --protected off'";

    /// <returns>Null: the patch shortens no TTL of a bucket that stays protected.</returns>
    public static string? WhyNot(ClusterState state, BucketPatch patch, BucketOptions defaults) =>
        ShortensTtl(state, patch, defaults) && patch[BucketOption.Protected] != 0 ? WhyNot(state, patch.Bucket) : null;

    /// <summary>Whether the patch sets a TTL other than "never".</summary>
    public static bool SetsTtl(BucketPatch patch) =>
        BucketOption.Fields.Any(option => option.Type == OptionType.Ttl && patch[option] > 0);

    private static bool ShortensTtl(ClusterState state, BucketPatch patch, BucketOptions defaults)
    {
        var before = state.OptionsOf(patch.Bucket, defaults);
        var ttlMs = patch.Over(before).TtlMs;
        return ttlMs > 0 && (before.TtlMs == 0 || ttlMs < before.TtlMs);
    }

    /// <param name="heard">The nodes whose states are merged into <paramref name="merged"/>.</param>
    /// <returns>Null: at least half of the members were heard, so the state has every confirmed protection.</returns>
    public static string? WhyUnknown(ClusterState merged, IEnumerable<NodeId> heard)
    {
        NodeId[] missing = [.. merged.RingMembers.Except(heard)];
        if (2 * missing.Length <= merged.RingMembers.Count()) return null;
        return $"the check for a protected bucket needs half of the members, and has not reached {NodeNames.Some(missing)}";
    }

    /// <param name="savers">The nodes that have saved the patch.</param>
    /// <returns>Null: the patch turns no protection on, or a majority of the members has saved it.</returns>
    public static string? WhyUnconfirmed(ClusterState state, BucketPatch patch, IEnumerable<NodeId> savers)
    {
        if (patch[BucketOption.Protected] is null or 0) return null;
        NodeId[] missing = [.. state.RingMembers.Except(savers)];
        if (2 * missing.Length < state.RingMembers.Count()) return null;
        return $"the protection of bucket {patch.Bucket} holds only once a majority of the members has saved it, and "
            + $"{NodeNames.Some(missing)} did not confirm it: run the command again when more are up";
    }
}
