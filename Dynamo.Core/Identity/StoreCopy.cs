using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Identity;

/// <summary>What the cluster state of a store that is marked as a copy is good for (docs/decisions/identity.md).</summary>
internal static class StoreCopy
{
    // The entries that describe data, and not the members or the ring of a cluster.
    private static readonly EntryTag[] OfData =
    [
        EntryTag.SiteSerial, EntryTag.SiteFloor, EntryTag.FeedAdopted, EntryTag.FeedTurnedOn, EntryTag.FeedShortened,
        EntryTag.PossibleLoss, EntryTag.LostPartitions, EntryTag.FormerName, EntryTag.Grant, EntryTag.DefaultAccess,
    ];

    private static readonly EntryTag[] OfFormerId =
    [
        EntryTag.RollCall, EntryTag.RollAnswer, EntryTag.FormerFounding, EntryTag.RingRecovery, EntryTag.Recovering,
        EntryTag.WaitingPlan, EntryTag.PlanHeard, EntryTag.MergedOptions,
    ];

    /// <summary>The state of a cluster once the copy has joined it. A copy brings no ring, member or roll call.</summary>
    /// <param name="site">The cluster's name.</param>
    public static ClusterState Join(ClusterState copy, ClusterState cluster, NodeId self, string site, BucketOptions defaults) =>
        HaveSameId(copy, cluster) ? cluster.Merge(DataOf(copy)) : new ForeignDisk(copy, self, site, defaults).Join(cluster);

    /// <summary>The cluster keeps one conflict mode, and last-write-wins would drop the other side's siblings.</summary>
    /// <returns>Null: the copy may join.</returns>
    public static string? WhyLosesSiblings(ClusterState copy, ClusterState cluster, BucketOptions defaults)
    {
        // The options of this cluster's own copy are only older, like those of a node that was down.
        if (HaveSameId(copy, cluster)) return null;
        var isCovered = MergedOptions.Cover(cluster, copy);
        foreach (var bucket in copy.BucketTable.Entries.Keys.Union(cluster.BucketTable.Entries.Keys))
        {
            var mode = cluster.OptionsOf(bucket, defaults).Conflicts;
            // A mode that was set after the init was never meant for the writes that only this copy has.
            if (isCovered && mode == (MergedOptions.ConflictsOf(cluster, bucket) ?? defaults.Conflicts)) continue;
            var own = ConflictWords.Of(copy.OptionsOf(bucket, defaults).Conflicts);
            var live = ConflictWords.Of(mode);
            if (own == live) continue;
            return $"bucket {bucket} has the conflict mode {own} in its store and {live} in the cluster, so a join could drop "
                + $"siblings. To join all the same, run 'dynamo admin bucket {bucket} --conflicts {own}'";
        }
        return null;
    }

    /// <summary>The state from which a cluster with a new id goes on.</summary>
    public static ClusterState WithId(ClusterState copy, long id) => copy with
    {
        Header = copy.Header with { FoundingId = id },
        Ring = copy.Ring.IsProvisional ? RingVersion.Founding(copy.Ring.To) : copy.Ring,
        Changes = copy.Changes.Clear(),
        Entries = Without(copy.Entries, OfFormerId),
    };

    /// <summary>A new founding must be later, whatever the clock says, because feeds and roll calls are ordered by it.</summary>
    public static long LatestFoundingMs(ClusterState copy) => copy.BucketTable.Feeds.Select(entry => entry.Feed.Generation)
        .Append(FoundingIds.TimeOf(copy.Header.FoundingId)).Append(FoundingIds.TimeOf(new RollCalls(copy).Stamp.Founding)).Max();

    private static bool HaveSameId(ClusterState copy, ClusterState cluster) => copy.Header.FoundingId == cluster.Header.FoundingId;

    // Bucket options, grants, losses and links.
    private static ClusterState DataOf(ClusterState copy) => ClusterState.Empty with
    {
        BucketTable = copy.BucketTable.Map((_, bucket) => bucket with { Move = null }),
        Links = copy.Links,
        Site = copy.Site,
        Entries = Without(copy.Entries, Enum.GetValues<EntryTag>().Except(OfData)),
    };

    private static TaggedEntries Without(TaggedEntries entries, IEnumerable<EntryTag> tags) =>
        tags.Aggregate(entries, (left, tag) => left.Without(tag));
}
