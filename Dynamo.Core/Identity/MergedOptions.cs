using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Identity;

/// <summary>
/// The versions and conflict modes of the bucket options that an init has merged from copies. They are those of the copies'
/// cluster, so a late copy can be compared with them. It cannot be compared with the later versions of the new cluster.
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
        {
            byte[] conflicts = [(byte)copies.OptionsOf(bucket, BucketOptions.Default).Conflicts];
            entries = entries.With(EntryTag.MergedOptions, bucket, new(VersionOf(copies, bucket), conflicts));
        }
        return recovered.With(entries);
    }

    /// <summary>The cluster was recovered from copies of the copy's cluster, whose options were at least as new.</summary>
    public static bool Cover(ClusterState cluster, ClusterState copy) => AreFrom(cluster, copy)
        && copy.Buckets.Keys.All(bucket => VersionOf(copy, bucket) <= cluster.Entries[EntryTag.MergedOptions, bucket].Version);

    /// <summary>The bucket still has the merged options, and the copy has later ones of the same former cluster.</summary>
    public static bool AreOutdated(ClusterState cluster, ClusterState copy, string bucket)
    {
        var merged = cluster.Entries[EntryTag.MergedOptions, bucket].Version;
        return AreFrom(cluster, copy) && VersionOf(cluster, bucket) == merged && VersionOf(copy, bucket) > merged;
    }

    /// <summary>Changes the options by what a late copy has, so that they still count as merged.</summary>
    public static ClusterState Amend(ClusterState cluster, string bucket, BucketOptions options)
    {
        var amended = cluster.With(bucket, new BucketEntry(cluster.Buckets[bucket].Version + 1, options));
        var entry = new TaggedEntry(VersionOf(amended, bucket), cluster.Entries[EntryTag.MergedOptions, bucket].Value);
        return amended.With(TaggedEntries.Empty.With(EntryTag.MergedOptions, bucket, entry));
    }

    /// <returns>Null: no copy had options for the bucket.</returns>
    public static ConflictMode? ConflictsOf(ClusterState cluster, string bucket) =>
        cluster.Entries[EntryTag.MergedOptions, bucket].Value.Span is [var mode] ? (ConflictMode)mode : null;

    private static bool AreFrom(ClusterState cluster, ClusterState copy) =>
        cluster.Entries[EntryTag.MergedOptions, FormerId].Version == IdEntryOf(copy).Version;

    // An id can be 0, which is the version of a missing entry.
    private static TaggedEntry IdEntryOf(ClusterState copy) => new((ClusterId.Of(copy) ?? copy.Header.FoundingId) + 1);

    // A linked site's change raises only the version of the shared options.
    private static long VersionOf(ClusterState copy, string bucket) =>
        1 + copy.Buckets[bucket].Version + (copy.Links.Buckets.GetValueOrDefault(bucket)?.Version ?? 0);
}
