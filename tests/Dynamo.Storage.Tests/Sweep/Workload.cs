using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

/// <summary>Fixed writes, deletes and reaps, with flushes, a compaction, a feed and a reopen. Steps can be repeated.</summary>
internal static class Workload
{
    public static readonly Token First = KeyRange.All.First;
    public static readonly Token Last = KeyRange.All.Last;

    private static readonly MemoryEngine Model = new(new StoreId(0xEEEE));

    public static ImmutableArray<Func<SteppedStore, Task>> Steps { get; } =
    [
        Reopen,
        on => on.Store.CloseGapAsync(First, Last, StoreGaps.OfNewStore.Generation),
        on => on.Store.SetMetaAsync("cluster", [1, 2]),
        // The large values are flushed to a blob file, from which the compaction moves the two that are not deleted.
        Put(0..6, 1000), Put(6..10, 55_000), Put(10..40, 1000), Put(0..3, 100, Given.N2), Delete(0..8), SaveTrees,
        on => on.Store.CompactAsync(),
        // The feed finds values and tombstones.
        on => on.Store.BuildFeedAsync(),
        Reap(0..4), Put(10..14, 1000), Delete(14..20), Reap(14..16),
        Reopen,
        // Only the records are flushed, so the other tables depend on two write-ahead logs.
        Delete(20..24), Reap(18..22), Put(40..44, 60_000), Put(24..28, 1000), Delete(28..30), Put(44..46, 1000),
    ];

    /// <summary>Outside its gaps the store has all of the workload; within them a record is right or missing.</summary>
    public static void CheckRecords(IStorageEngine store)
    {
        foreach (var key in Keys(0..46, null))
        {
            var (expected, found) = (Model.Read(key).Versions, store.Read(key).Versions);
            var isExcused = found.IsEmpty && store.Gaps.Covers(key.Key.Token);
            var hasValues = expected.Siblings.Length == found.Siblings.Length
                && expected.Siblings.Zip(found.Siblings).All(two => two.First.Value.Span.SequenceEqual(two.Second.Value.Span));
            Assert.True(isExcused || hasValues, $"{key.Key} has another value");
            Assert.True(isExcused || expected.Equals(found), $"{key.Key} has another version");
        }
        if (!store.Gaps.IsEmpty) return;
        Assert.Equal(3, store.ScanHints(Given.N2, null, 10).Count);
        Assert.Equal([1, 2], store.GetMeta("cluster"));
    }

    /// <summary>Damage to the records alone leaves their keys known, so a gap covers no record that is still there.</summary>
    public static void CheckGapsAreTight(IStorageEngine store) =>
        Assert.DoesNotContain(Summaries(store), kept => store.Gaps.Covers(kept.Key.Token));

    /// <summary>All indexes, counters and the journal of the hash trees match the records.</summary>
    public static void CheckIndexes(IStorageEngine store)
    {
        var records = Paged(after => store.Scan(First, Last, after, 1000), r => r.Key);
        var summaries = Summaries(store);
        Assert.Equal(records.Select(r => (r.Key, r.Record.Digest(r.Key))), summaries.Select(s => (s.Key, s.Digest)));
        Assert.Equal(summaries, store.ListKeys(KeyRange.All, [0], int.MaxValue));
        Assert.Equal(
            summaries.Select(s => s.Key).Where(key => key.IsItem).OrderByDescending(key => key.SortKey[0]),
            store.ListItems(StorageKey.Of("items").WithSortKey([0]), SortRange.All with { IsDescending = true }, 100));
        var deleted = records.Where(r => r.Record.Versions.IsDeleted).Select(r => r.Key).ToArray();
        var expiring = records.Where(r => r.Record.Versions.Siblings.Any(s => s.ExpiresMs != 0)).Select(r => r.Key);
        Assert.Equal(deleted, store.QueuedTombstones(StorageKey.DefaultBucket));
        store.CheckFeeds(records);
        Assert.Equal(expiring, Due(store, DueKind.Expiry));
        Assert.Equal((records.Count, deleted.Length), (store.Figures.Keys, store.Tombstones));
        Assert.Equal(summaries.Sum(s => s.Bytes), store.Figures.Bytes);
        Assert.Equal(records.Count - deleted.Length, store.BucketSizes("", 10).Sum(bucket => bucket.Keys));
        if (store.LoadTrees() is not { } checkpoint) return;
        var root = BitConverter.ToUInt64(checkpoint.Trees.Span);
        store.ReplayCommits(
            checkpoint.Commit, store.LastCommit, commit => root = commit.Changes.Aggregate(root, (x, c) => x ^ c.Digests));
        Assert.Equal(Root(store), root);
    }

    public static Task SaveTrees(SteppedStore on) =>
        on.Store.SaveTreesAsync(() => new TreeCheckpoint(on.Store.LastCommit, BitConverter.GetBytes(Root(on.Store))));

    private static ulong Root(IStorageEngine store) => Summaries(store).Aggregate(0UL, (x, s) => x ^ s.Digest);

    private static List<KeySummary> Summaries(IStorageEngine store) =>
        Paged(after => store.ScanSummaries(First, Last, after, 1000), s => s.Key);

    private static StorageKey[] Due(IStorageEngine store, DueKind kind) =>
    [
        .. store.ScanDue(kind, long.MaxValue, null, int.MaxValue).Select(due => due.Key).OrderBy(key => key.Token),
    ];

    private static List<T> Paged<T>(Func<StorageKey?, IReadOnlyList<T>> scan, Func<T, StorageKey> keyOf)
    {
        var all = new List<T>();
        for (var page = scan(null); page.Count > 0; page = scan(keyOf(page[^1]))) all.AddRange(page);
        return all;
    }

    private static Task Reopen(SteppedStore on)
    {
        on.Reopen();
        return Task.CompletedTask;
    }

    private static Func<SteppedStore, Task> Put(Range keys, int bytes, NodeId? hintFor = null) => Write(keys, hintFor, key =>
    {
        var value = new byte[bytes];
        new Random((int)Model.LastCommit).NextBytes(value);
        var write = Given.Write("", Model.Read(key).Versions.Clock) with { Value = value, ExpiresMs = value[0] % 2 * 1000 };
        return new Mint(key, write, ConflictMode.Siblings);
    });

    private static Func<SteppedStore, Task> Delete(Range keys) =>
        Write(keys, null, key => new Mint(key, Given.Delete(Model.Read(key).Versions.Clock), ConflictMode.Siblings));

    private static Func<SteppedStore, Task> Reap(Range keys) =>
        Write(keys, null, key => new DropIf(key, Model.Read(key).Versions));

    // The model mints the dots, and the store under test is its replica.
    private static Func<SteppedStore, Task> Write(Range keys, NodeId? hintFor, Func<RecordKey, Mutation> mutate)
    {
        var mutations = Keys(keys, hintFor).Select(mutate).Select(m =>
        {
            Assert.True(Model.WriteAsync([m]).IsCompletedSuccessfully);
            return m is Mint ? new MergeIn(m.Key, Model.Read(m.Key).Versions, ConflictMode.Siblings) : m;
        }).ToImmutableArray();
        return on => on.Store.WriteAsync(mutations);
    }

    private static IEnumerable<RecordKey> Keys(Range range, NodeId? hintFor) =>
        Enumerable.Range(0, range.End.Value).Take(range).Select(i => new RecordKey(
            i % 3 == 2 ? StorageKey.Of("items").WithSortKey([(byte)i]) : StorageKey.Of($"key-{i}"), hintFor));
}
