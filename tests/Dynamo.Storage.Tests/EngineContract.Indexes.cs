using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public abstract partial class EngineContract
{
    private const long NowMs = 500;
    private static readonly string[] Buckets = ["a", "ab", "default"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task After_any_history_each_index_says_what_a_scan_of_the_records_finds(int seed)
    {
        var random = new Random(seed);
        for (var step = 1; step <= 60; step++)
        {
            await _engine.StoreAsync([.. Enumerable.Range(0, 20).Select(_ => Next())]);
            if (step % 7 == 0)
            {
                var range = _engine.ScanSummaries(KeyOf(random.Next(90)).Token, Highest, null, 5);
                var digests = range.Aggregate(0UL, (all, summary) => all ^ summary.Digest);
                if (range.Count > 0) Assert.True(await _engine.DropRangeAsync(range[0].Key.Token, range[^1].Key.Token, digests));
                await Task.Yield();
                Assert.All(range, dropped => Assert.Equal(Record.None, _engine.Read(new RecordKey(dropped.Key))));
            }
            // The feed of the last bucket starts with data, is built later, stops, and starts again.
            if (step is 12 or 40) await _engine.Feeds.StartAsync(Buckets[2]);
            if (step is 20 or 50) await _engine.BuildFeedAsync(Buckets[2]);
            if (step == 33) await _engine.Feeds.StopAsync(Buckets[2]);
            await Task.Yield();
            if (step % 15 == 0) AssertIndexes();
        }

        // Tokens lie close together, so that slices of the name index hold several keys.
        static StorageKey KeyOf(int i) =>
            new(StorageKey.Of(Buckets[i % 3], Encoding.UTF8.GetBytes($"{i}"), i % 2 == 0 ? [] : "s"u8).Encoded,
                new Token((ulong)(i * 37 % 90) << 48));

        Mutation Next()
        {
            var key = new RecordKey(KeyOf(random.Next(90)));
            var held = _engine.Read(key).Versions;
            var write = Given.Write(new string('x', random.Next(50)), random.Next(3) == 0 ? null : held.Clock);
            return random.Next(6) switch
            {
                0 => new DropIf(key, held),
                1 => new BuryExpired(key, NowMs),
                2 => new Mint(key, Given.Delete(held.Clock), ConflictMode.Siblings),
                _ => new Mint(key, write with { ExpiresMs = random.Next(2) * random.Next(1000) }, ConflictMode.Siblings),
            };
        }
    }

    [Fact]
    public async Task A_range_that_has_changed_is_not_dropped()
    {
        var seen = (await MintAsync("a", Given.Write("x"))).DigestAfter;
        await MintAsync("b", Given.Write("late"));
        Assert.False(await _engine.DropRangeAsync(Lowest, Highest, seen));
        await Task.Yield();
        Assert.Equal(("x", "late"), (TextOf("a"), TextOf("b")));
    }

    [Fact]
    public async Task A_tombstone_is_queued_under_the_commit_of_its_last_change()
    {
        await MintAsync("a", Given.Delete(CausalContext.Empty));
        Assert.Equal([new DueKey(1, StorageKey.Of("a"))], _engine.ScanDue(DueKind.Tombstone, 1, null, 10));
        await MintAsync("a", Given.Delete(CausalContext.Empty));
        Assert.Empty(_engine.ScanDue(DueKind.Tombstone, 1, null, 10));
        Assert.Equal([new DueKey(2, StorageKey.Of("a"))], _engine.ScanDue(DueKind.Tombstone, 2, null, 10));
    }

    [Fact]
    public async Task Items_are_listed_in_unsigned_order_between_any_bounds_in_both_directions()
    {
        byte[][] sorts = [[0], [0, 0], [0, 0xff], [0x7f], [0x80], [0xff], [0xff, 0xff]];
        // Neighbours in the name index, were they to share a slice.
        var token = new Token(1);
        await _engine.StoreAsync(
        [
            .. from key in new[] { "a", "a\0", "ab" }
               from sort in sorts.Append([])
               select new MergeIn(new(Item(key, sort)), Given.Value("v", 1), ConflictMode.Siblings),
        ]);
        for (var from = 0; from < sorts.Length; from++)
        {
            for (var to = from; to <= sorts.Length; to++)
            {
                var (range, wanted) =
                    (new SortRange(sorts[from], sorts.ElementAtOrDefault(to)), sorts[from..to].Select(s => Item("a", s)));
                Assert.Equal(wanted, _engine.ListItems(Item("a", [1]), range, 100));
                Assert.Equal(
                    wanted.Reverse().Take(3), _engine.ListItems(Item("a", [1]), range with { IsDescending = true }, 3));
            }
        }

        StorageKey Item(string key, byte[] sort) => new(StorageKey.Of("b", Encoding.UTF8.GetBytes(key), sort).Encoded, token);
    }

    private void AssertIndexes()
    {
        var all = _engine.Scan(Lowest, Highest, null, 1000);
        var range = new KeyRange(Lowest, all[^1].Key.Token);
        var summaries = _engine.ScanSummaries(Lowest, Highest, null, 1000);
        Assert.Equal(
            all.Select(r => (r.Key, r.Record.Digest(r.Key), !r.Record.Versions.IsGone(NowMs))),
            summaries.Select(s => (s.Key, s.Digest, s.IsLive(NowMs))));
        foreach (var prefix in Buckets.SelectMany(b => new[] { StorageKey.EncodedStart(b, []), StorageKey.EncodedStart(b, "1"u8) }))
        {
            var listed = Paged<KeySummary>(last => _engine.ListKeys(range with { After = last?.Key }, prefix, 4));
            Assert.Equal(summaries.Where(s => new KeyPrefix(prefix).Matches(s.Key)), listed);
            var sizeless = Paged<KeySummary>(last => _engine.ListKeys(range with { After = last?.Key }, prefix, 4, needsSizes: false));
            Assert.Equal(listed.Select(s => s with { Bytes = 0 }), sizeless.Select(s => s with { Bytes = 0 }));
        }
        foreach (var summary in summaries)
        {
            if (_engine.FindLastingDigest(summary.Key) is { } lasting)
                Assert.Equal((summary.Digest, long.MaxValue), (lasting, summary.LiveUntilMs));
        }
        foreach (var some in summaries.Chunk(3))
        {
            Assert.Equal(
                some.Where(s => s.IsLive(NowMs)).Select(s => s.Key.Bucket).Distinct().Order(),
                _engine.ListBuckets(new(some[0].Key.Token, some[^1].Key.Token), NowMs, 9).Select(s => s.Key.Bucket).Order());
        }
        Assert.Equal(all.Where(r => r.Record.Versions.HasExpired(NowMs)).Select(r => r.Key), Due(DueKind.Expiry, NowMs));
        Assert.Equal(all.Where(r => r.Record.Versions.IsDeleted).Select(r => r.Key), _engine.QueuedTombstones(Buckets[2]));
        _engine.CheckFeeds(all);
        Assert.Equal(all.Count(r => r.Record.Versions.IsDeleted), _engine.Tombstones);
        Assert.Equal(
            all.GroupBy(r => r.Key.Bucket).OrderBy(g => g.Key).Select(g => new BucketSize(
                g.Key, g.Count(r => !r.Record.Versions.IsDeleted), g.Sum(r => r.Key.Encoded.Length + r.Record.EncodedBytes))),
            Paged<BucketSize>(last => _engine.BucketSizes(last?.Bucket ?? "", 2)));

        IEnumerable<StorageKey> Due(DueKind kind, long upTo) =>
            Paged<DueKey>(last => _engine.ScanDue(kind, upTo, last, 3)).Select(due => due.Key).OrderBy(key => key.Token);
    }

    private static List<T> Paged<T>(Func<T?, IReadOnlyList<T>> after)
        where T : struct
    {
        var all = new List<T>();
        while (after(all.Count == 0 ? null : all[^1]) is { Count: > 0 } page) all.AddRange(page);
        return all;
    }
}
