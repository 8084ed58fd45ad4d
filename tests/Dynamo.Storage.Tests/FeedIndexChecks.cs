using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Tests;

internal static class FeedIndexChecks
{
    /// <summary>Starts the bucket's index if it has none, and builds it. Can be repeated.</summary>
    public static async Task BuildFeedAsync(this IStorageEngine store, string bucket = StorageKey.DefaultBucket)
    {
        if (!store.Feeds.All.ContainsKey(bucket)) await store.Feeds.StartAsync(bucket);
        for (StorageKey? after = null; store.Feeds.All[bucket] is { IsBuilt: false } index;)
            after = await store.Feeds.BackfillAsync(bucket, index.Id, after);
    }

    public static List<FeedRow> RowsOf(this IStorageEngine store, string bucket, FeedPosition from = default, int pageRows = 7)
    {
        var rows = new List<FeedRow>();
        for (var page = new FeedRows([], from, IsEnd: false); !page.IsEnd; rows.AddRange(page.Rows))
            page = store.Feeds.Read(bucket, page.To, new KeyPrefix([]), pageRows)!;
        return rows;
    }

    /// <summary>Each index has one row with the right state for each record, or for some while it is being built.</summary>
    public static void CheckFeeds(this IStorageEngine store, IReadOnlyList<StoredRecord> records)
    {
        foreach (var (bucket, index) in store.Feeds.All)
        {
            StoredRecord[] indexed =
                [.. records.Where(r => r.Key.Bucket == bucket && (index.IsBuilt || store.Feeds.CommitOf(r.Key) > 0))];
            Assert.Equal(
                indexed.Select(r => new FeedRow(r.Key, new MajorityRead(r.Key, [], default, r.Record).StateAt(nowMs: 0))),
                store.RowsOf(bucket).OrderBy(row => row.Key.Token));
            Assert.Equal(indexed.Count(r => r.Record.Versions.IsDeleted), index.Tombstones);
        }
    }

    /// <summary>The keys in the common queue of tombstones and in those of the buckets, by token.</summary>
    public static IEnumerable<StorageKey> QueuedTombstones(this IStorageEngine store, params string[] buckets) =>
        buckets.SelectMany(bucket => store.Feeds.ScanTombstones(bucket, long.MaxValue, null, int.MaxValue))
            .Concat(store.ScanDue(DueKind.Tombstone, long.MaxValue, null, int.MaxValue))
            .Select(due => due.Key).OrderBy(key => key.Token);
}
