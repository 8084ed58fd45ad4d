using Dynamo.Core.Membership;

namespace Dynamo.Core.Identity;

/// <summary>
/// The versions of the bucket options that an init has merged from copies. They are those of the copies' cluster, so a late
/// copy can be compared with them. It cannot be compared with the later versions of the new cluster.
/// </summary>
internal static class MergedOptions
{
    // No bucket has this name. Its entry holds the id of the copies' cluster.
    private const string FormerId = "";

    /// <param name="copies">The merged state from which the recovered one was made.</param>
    public static ClusterState Record(ClusterState copies, ClusterState recovered)
    {
        var entries = TaggedEntries.Empty.With(EntryTag.MergedOptions, FormerId, IdEntryOf(copies));
        foreach (var bucket in copies.Buckets.Keys)
            entries = entries.With(EntryTag.MergedOptions, bucket, new(VersionOf(copies, bucket)));
        return recovered.With(entries);
    }

    /// <summary>The cluster was recovered from copies of the copy's cluster, whose options were at least as new.</summary>
    public static bool Cover(ClusterState cluster, ClusterState copy) =>
        cluster.Entries[EntryTag.MergedOptions, FormerId].Version == IdEntryOf(copy).Version
        && copy.Buckets.Keys.All(bucket => VersionOf(copy, bucket) <= cluster.Entries[EntryTag.MergedOptions, bucket].Version);

    // An id can be 0, which is the version of a missing entry.
    private static TaggedEntry IdEntryOf(ClusterState copy) => new((ClusterId.Of(copy) ?? copy.Header.FoundingId) + 1);

    // A linked site's change raises only the version of the shared options.
    private static long VersionOf(ClusterState copy, string bucket) =>
        1 + copy.Buckets[bucket].Version + (copy.Links.Buckets.GetValueOrDefault(bucket)?.Version ?? 0);
}
