using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Feeds;

/// <summary>The feeds in a cluster's state (docs/decisions/feeds-and-indexes.md).</summary>
internal static class FeedRules
{
    public const int MaxFeeds = 100;
    public const long MinRetentionMs = 10_000;
    public const long MaxRetentionMs = 365 * 86_400_000L;

    // A feed that is off stays listed.
    private const int MaxEntries = 1000;

    public static FeedSetting FeedOf(this ClusterState state, string bucket) => state.BucketTable[bucket].Feed;

    public static IEnumerable<(string Bucket, FeedSetting Feed)> Feeds(this ClusterState state) =>
        state.BucketTable.Feeds.Where(entry => entry.Feed.IsOn);

    /// <param name="retentionMs">0 turns the feed off.</param>
    /// <param name="nowMs">Milliseconds since 1970, so that a rebuilt cluster does not repeat an id.</param>
    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) Set(
        ClusterState state, string bucket, long retentionMs, TimeSpan maxSkew, long nowMs)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } reason) return (state, reason);
        var feed = state.FeedOf(bucket);
        if (feed != default && retentionMs == feed.RetentionMs) return (state, null);
        if (WhyNot(state, feed, retentionMs, maxSkew) is { } bad) return (state, $"bucket {bucket}: {bad}");
        if (feed == default && retentionMs == 0) return (state.With(bucket, FeedSetting.KeptOff), null);
        if (KeepsCursors(feed, retentionMs)) return (state.With(bucket, feed with { RetentionMs = retentionMs }), null);
        var generation = Math.Max(SharedOf(state, bucket).Generation + 1, nowMs);
        return (Replace(state, bucket, FeedSetting.Of(generation, retentionMs)), null);
    }

    /// <summary>Gives a bucket that has no setting the feed of another cluster's disk, which loses to an operator's feed.</summary>
    public static ClusterState AddFromDisk(ClusterState state, string bucket, FeedSetting theirs)
    {
        var own = state.FeedOf(bucket);
        if (own != default || !theirs.IsOn) return state;
        if (WhyNot(state, own, theirs.RetentionMs, maxSkew: TimeSpan.Zero) is not null) return state;
        state = state.With(bucket, FeedSetting.Of(DiskGenerationOf(state), theirs.RetentionMs));
        return Note(state, EntryTag.FeedAdopted, bucket, FeedSetting.Of(generation: 1, theirs.RetentionMs));
    }

    /// <returns>Why the cursors with a feed id are no longer valid; null: no change of the feed has ended them.</returns>
    public static string? WhyEnded(FeedSetting feed, long cursorId) =>
        feed.Id >= cursorId && !feed.IsOn ? "the feed was turned off"
        : feed.Id <= cursorId ? null
        : feed.Generation == (feed with { Id = cursorId }).Generation ? "a majority of some partition's primaries lost data"
        : "the feed was turned on again, or its retention was shortened";

    /// <summary>As the other overload, but tells those two changes apart if the state has noted them.</summary>
    public static string? WhyEnded(ClusterState state, string bucket, long cursorId)
    {
        var (feed, since) = (state.FeedOf(bucket), new FeedSetting(cursorId, 0).Generation);
        if (HasChanged(state, bucket, cursorId, EntryTag.FeedTurnedOn)) return "the feed was turned on again";
        if (IsShortened(state, bucket, cursorId)) return "the feed's retention was shortened";
        if (feed.IsOn && feed.Generation > since && feed.Generation == BootstrapOf(state))
            return "the cluster was rebuilt, or recovered from copies";
        return WhyEnded(feed, cursorId);
    }

    /// <summary>The cursor has expired because the retention was shortened, so its positions are still true.</summary>
    public static bool IsShortened(ClusterState state, string bucket, long cursorId) =>
        HasChanged(state, bucket, cursorId, EntryTag.FeedShortened) && !HasChanged(state, bucket, cursorId, EntryTag.FeedTurnedOn);

    /// <summary>The feeds that a site tells a linked one.</summary>
    public static ImmutableArray<(string Bucket, FeedSetting Feed)> SharedWith(ClusterState state, string self, string peer) =>
    [
        .. from entry in state.BucketTable.Feeds
           where state.Links.Shares(self, peer, entry.Bucket)
           select (entry.Bucket, SharedOf(state, entry.Bucket)),
    ];

    /// <summary>The feeds of a linked site that are news here, for <see cref="Adopt"/>.</summary>
    public static ImmutableArray<(string Bucket, FeedSetting Feed)> NewsIn(
        IEnumerable<(string Bucket, FeedSetting Feed)> theirs, ClusterState state, string self, string peer) =>
    [
        .. from entry in theirs.Take(MaxEntries)
           let own = state.FeedOf(entry.Bucket)
           where IsValid(entry.Bucket, entry.Feed)
               && state.Links.Shares(self, peer, entry.Bucket) && IsNews(state, entry.Bucket, entry.Feed)
           select (entry.Bucket, entry.Feed with { Id = Math.Max(entry.Feed.Shared().Id, own.Id) }),
    ];

    /// <summary>A setting that retains at least as long keeps this site's feed id, and so its cursors.</summary>
    public static ClusterState Adopt(ClusterState state, IEnumerable<(string Bucket, FeedSetting Feed)> feeds)
    {
        foreach (var (bucket, theirs) in feeds)
        {
            if (!IsNews(state, bucket, theirs)) continue;
            var own = state.FeedOf(bucket);
            state = KeepsCursors(own, theirs.RetentionMs)
                ? Note(state.With(bucket, own with { RetentionMs = theirs.RetentionMs }), EntryTag.FeedAdopted, bucket, theirs)
                : Replace(state, bucket, theirs);
        }
        return state;
    }

    /// <summary>Expires the cursors of the buckets that have, or are moving from, one of these N.</summary>
    /// <remarks>The id rises by one, so that an operator's concurrent change wins.</remarks>
    public static ClusterState Renew(ClusterState state, IReadOnlyCollection<int> sizes, BucketOptions defaults) =>
        state.Feeds()
            .Where(entry => sizes.Contains(state.OptionsOf(entry.Bucket, defaults).Quorum.N)
                || state.OpenMoveOf(entry.Bucket)?.FormerNs.Overlaps(sizes) == true)
            .Aggregate(state, (all, entry) => all.With(entry.Bucket, entry.Feed with { Id = entry.Feed.Id + 1 }));

    /// <summary>
    /// Renews the feeds for which a new plan removes a majority, or the rest of one beside this node's gaps. A ring that
    /// only shrinks has no fill that would find the loss.
    /// </summary>
    public static ClusterState RenewAfterRemovals(
        ClusterView before, ClusterState state, StoreGaps gaps, BucketOptions defaults)
    {
        if (state.Ring.IsSamePlan(before.State.Ring) || !state.Feeds().Any()) return state;
        var copies = new Completeness(before with { State = before.State with { Members = state.Members } }, defaults, gaps);
        var sizes = Enumerable.Range(0, before.Ring.PartitionCount)
            .SelectMany(partition => copies.MajorityLost(partition, ImmutableDictionary<NodeId, StoreGaps>.Empty));
        return Renew(state, [.. sizes.Distinct()], defaults);
    }

    /// <summary>Raises each feed's id above those of the history that a recovery has discarded.</summary>
    /// <param name="copies">The state from which the recovered one was made.</param>
    public static ClusterState RenewAfterRecovery(ClusterState copies, ClusterState recovered) =>
        copies.Feeds().Aggregate(recovered, (state, entry) => Note(
            state.With(entry.Bucket, FeedSetting.Of(BootstrapOf(recovered), entry.Feed.RetentionMs)),
            EntryTag.FeedAdopted, entry.Bucket, SharedOf(copies, entry.Bucket)));

    private static bool KeepsCursors(FeedSetting feed, long retentionMs) => feed.IsOn && retentionMs >= feed.RetentionMs;

    // An id that is named after this site's bootstrap or recovery does not say when an operator chose the setting.
    private static FeedSetting SharedOf(ClusterState state, string bucket)
    {
        var own = state.FeedOf(bucket);
        var noted = state.Entries[EntryTag.FeedAdopted, bucket].Version;
        var storedRecovery = state.Entries[EntryTag.RingRecovery, ""].Version;
        var isNamedAfterSite = own.Generation == BootstrapOf(state) || own.Generation == DiskGenerationOf(state);
        var isLocal = noted > 0 && (isNamedAfterSite || own.Generation == storedRecovery);
        return FeedSetting.Of(isLocal ? noted : Math.Max(noted, own.Generation), own.RetentionMs);
    }

    private static long BootstrapOf(ClusterState state) => FoundingIds.TimeOf(new RollCalls(state).Bootstrap);

    // Just below the generation of an operator's first feed.
    private static long DiskGenerationOf(ClusterState state) => Math.Max(BootstrapOf(state) - 1, 1);

    private static bool IsNews(ClusterState state, string bucket, FeedSetting theirs) =>
        SharedOf(state, bucket) is var own && own.Merge(theirs.Shared()) != own;

    private static ClusterState Replace(ClusterState state, string bucket, FeedSetting shared)
    {
        var own = state.FeedOf(bucket);
        var next = shared;
        var bootstrap = BootstrapOf(state);
        // A bucket's first feed is named after the cluster's bootstrap, so that concurrent commands and adoptions agree.
        if (own.Generation == 0 && shared.IsOn && bootstrap > 0)
        {
            next = FeedSetting.Of(bootstrap, shared.RetentionMs);
            state = Note(state, EntryTag.FeedAdopted, bucket, shared);
        }
        if (own.Merge(next) != next) next = FeedSetting.Of(own.Generation + 1, next.RetentionMs);
        state = state.With(bucket, next);
        if (!next.IsOn) return state;
        return Note(state, own.IsOn ? EntryTag.FeedShortened : EntryTag.FeedTurnedOn, bucket, next);
    }

    private static ClusterState Note(ClusterState state, EntryTag tag, string bucket, FeedSetting feed) =>
        state with { Entries = state.Entries.With(tag, bucket, new(feed.Generation)) };

    private static bool IsValid(string bucket, FeedSetting feed) => StorageKey.WhyNotBucket(bucket) is null
        && feed is { Id: < long.MaxValue / 2, RetentionMs: 0 or (>= MinRetentionMs and <= MaxRetentionMs) };

    private static string? WhyNot(ClusterState state, FeedSetting feed, long retentionMs, TimeSpan maxSkew) =>
        feed.Id == 0 && state.BucketTable.Feeds.Length >= MaxEntries
            ? $"the limit of {MaxEntries} buckets whose feed was turned on or off is reached"
        : retentionMs == 0 ? null
        : retentionMs is < MinRetentionMs or > MaxRetentionMs ? "the retention of a feed must be from 10s to 365d"
        : retentionMs < 4 * maxSkew.TotalMilliseconds
            ? "the retention of a feed must be at least four times dynamo.clock.max-skew"
        : !feed.IsOn && state.Feeds().Count() >= MaxFeeds ? $"the limit of {MaxFeeds} feeds is reached"
        : null;

    private static bool HasChanged(ClusterState state, string bucket, long cursorId, EntryTag change) =>
        state.FeedOf(bucket).IsOn && state.Entries[change, bucket].Version > new FeedSetting(cursorId, 0).Generation;
}
