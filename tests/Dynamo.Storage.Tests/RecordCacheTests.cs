using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Cache;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class RecordCacheTests : IDisposable
{
    private const int LargeBytes = 2 << 20, ValueBytes = 1 << 10;
    private const int KeysOfLarge = LargeBytes / ValueBytes;
    private static readonly StorageKey Key = StorageKey.Of("a");
    private static readonly byte[] Row = RowOf(new string('x', ValueBytes));
    private readonly RecordCache _cache = new(4096, 4096);
    private readonly RecordCache _large = new(LargeBytes, digestBytes: LargeBytes / 64);

    public void Dispose()
    {
        _cache.Dispose();
        _large.Dispose();
    }

    // Few keys keep the main queue in use, so that admissions fail. Many keys fill the slots with ghosts.
    [Theory]
    [InlineData(1, 1024, 12)]
    [InlineData(2, 4096, 30)]
    [InlineData(3, 4096, 100)]
    [InlineData(4, 16_384, 90)]
    public void A_hit_is_always_the_last_update(int seed, int cacheBytes, int keyCount)
    {
        using var cache = new RecordCache(cacheBytes, digestBytes: 256);
        var (random, hits) = (new Random(seed), 0);
        // Some keys share a token.
        var keys = Enumerable.Range(0, keyCount)
            .Select(i => new StorageKey(StorageKey.Of($"{i}").Encoded, StorageKey.Of($"{i % (keyCount - 3)}").Token)).ToArray();
        var stored = keys.ToDictionary(key => key, _ => (Value: (string?)null, Digest: 0UL));
        var reads = new List<Action>();
        for (var step = 1UL; step < 10_000; step++)
        {
            var key = keys[random.Next(random.Next(keyCount) + 1)];
            switch (random.Next(8))
            {
                case 0 or 1: Write(key, step); break;
                case 2 or 3: reads.Add(BeginRead(key)); break;
                case 4 or 5 when reads.Count > 0: EndRead(random.Next(reads.Count)); break;
                default: hits += IsHit(key, cache.Find(key)) ? 1 : 0; break;
            }
            if (step % 2500 == 0) Reopen(step);
            foreach (var any in keys) IsHit(any, cache.Peek(any));
            Assert.Equal(stored[key].Digest, cache.FindDigest(key) ?? stored[key].Digest);
        }
        Assert.InRange(hits, 500, int.MaxValue);

        // Some writes remove the record, and some values are too large to keep.
        void Write(StorageKey key, ulong step)
        {
            var padding = new string('x', random.Next(random.Next(9) == 0 ? cacheBytes / 2 : 200));
            stored[key] = random.Next(12) == 0 ? (null, 0) : ($"{step}{padding}", step);
            cache.Update(key, new(stored[key].Digest), RowOf(stored[key].Value));
        }

        Action BeginRead(StorageKey key)
        {
            var (version, read) = (cache.VersionOf(key), stored[key]);
            var row = random.Next(4) == 0 ? [] : RowOf(read.Value);
            var cause = random.Next(2) == 0 ? CacheCause.Read : CacheCause.Preload;
            return () => cache.Fill(key, version, new(read.Digest), row, cause);
        }

        void EndRead(int index)
        {
            reads[index]();
            reads.RemoveAt(index);
        }

        // After a failed commit, the store may hold other records than the cache was told.
        void Reopen(ulong step)
        {
            foreach (var key in keys) stored[key] = ($"reopened {step}", step);
            cache.Clear();
        }

        bool IsHit(StorageKey key, Record? found)
        {
            if (found is null) return false;
            Assert.Equal(stored[key].Value, found.Versions.IsEmpty ? null : Given.Text(found.Versions));
            return true;
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void An_import_leaves_the_hot_records_and_their_digests(bool isPreloaded, bool isRead)
    {
        foreach (var key in KeysOf("old", 2 * KeysOfLarge)) _large.Update(key, new(1), Row);
        var hot = KeysOf("hot", KeysOfLarge / 8);
        for (var round = 0; round < 4; round++) Array.ForEach(hot, Read);

        foreach (var key in KeysOf("new", 10 * KeysOfLarge))
        {
            if (isPreloaded) _large.Fill(key, _large.VersionOf(key), new(0), [], CacheCause.Preload);
            if (isRead) _large.Fill(key, _large.VersionOf(key), new(0), [], CacheCause.Read);
            _large.Peek(key);
            _large.Update(key, new(1), Row);
            if (isRead) Read(key);
        }

        Assert.Equal(hot.Length, hot.Count(_large.Has));
        Assert.Equal(hot.Length, hot.Count(key => _large.FindDigest(key) == 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_leaves_the_hot_records(bool overwrites)
    {
        var hot = KeysOf("hot", KeysOfLarge / 8);
        for (var round = 0; round < 4; round++) Array.ForEach(hot, Read);

        foreach (var key in KeysOf("scanned", 10 * KeysOfLarge))
        {
            Read(key);
            if (overwrites) _large.Update(key, new(2), Row);
        }

        Assert.All(hot, key => Assert.True(_large.Has(key)));
    }

    [Fact]
    public void A_new_working_set_replaces_one_that_is_no_longer_read()
    {
        var (former, current) = (KeysOf("former", KeysOfLarge), KeysOf("current", KeysOfLarge / 2));
        for (var round = 0; round < 4; round++) Array.ForEach(former, Read);

        for (var round = 0; round < 4; round++) Array.ForEach(current, Read);

        Assert.All(current, key => Assert.True(_large.Has(key)));
    }

    [Fact]
    public void Each_read_counts_once_and_a_write_counts_as_none()
    {
        var (preloaded, written) = (StorageKey.Of("b"), StorageKey.Of("c"));
        Read(Key);
        _large.Fill(preloaded, _large.VersionOf(preloaded), new(1), Row, CacheCause.Preload);
        Read(preloaded);
        _large.Update(written, new(1), Row);
        _large.Peek(written);
        Assert.Equal((0, 2), (_large.Hits, _large.Misses));

        Array.ForEach([Key, preloaded, written], Read);

        Assert.Equal((3, 2), (_large.Hits, _large.Misses));
    }

    [Fact]
    public void A_disposed_cache_holds_nothing()
    {
        _cache.Update(Key, new(1), RowOf("old"));

        _cache.Dispose();
        _cache.Update(Key, new(2), RowOf("new"));
        _cache.Fill(Key, _cache.VersionOf(Key), new(2), RowOf("new"), CacheCause.Read);

        Assert.Equal((null, null, false), (_cache.Find(Key), _cache.FindDigest(Key), _cache.Has(Key)));
    }

    [Fact]
    public void A_ring_holds_entries_beyond_two_gibibytes()
    {
        using var ring = new EntryRing(capacity: int.MaxValue + 4096L, S3Fifo.MaxEntryBytes);
        ring.Append(int.MaxValue);
        ring.Append(1024);
        var size = (int)CacheEntry.SizeOf(Key, Row);

        var position = ring.Append(size);
        ring[position].Write(size, Key, 1, Row);

        Assert.Equal(Row, ring[position].Record.ToArray());
    }

    [Fact]
    public void A_read_that_a_commit_has_overtaken_is_not_cached()
    {
        var version = _cache.VersionOf(Key);
        _cache.Update(Key, new(2), RowOf("new"));
        _cache.Fill(Key, version, new(1), RowOf("old"), CacheCause.Read);
        Assert.Equal("new", Given.Text(_cache.Find(Key)!.Versions));

        version = _cache.VersionOf(Key);
        _cache.Clear();
        _cache.Fill(Key, version, new(1), RowOf("old"), CacheCause.Read);
        Assert.Null(_cache.FindDigest(Key));
    }

    [Fact]
    public void A_digest_alone_is_no_record_unless_it_says_that_there_is_none()
    {
        _cache.Fill(Key, _cache.VersionOf(Key), new(7), [], CacheCause.Read);
        Assert.Equal((7UL, null), (_cache.FindDigest(Key), _cache.Find(Key)));
        _cache.Update(Key, new(0), []);
        Assert.Equal((0UL, Record.None), (_cache.FindDigest(Key), _cache.Find(Key)));
    }

    [Fact]
    public void A_sharded_cache_holds_half_of_its_size_in_one_collection_and_clears_all_shards()
    {
        var items = Enumerable.Range(0, KeysOfLarge / 2)
            .ToDictionary(i => Key.WithSortKey(BitConverter.GetBytes(i)), i => $"{i}".PadRight(ValueBytes));
        foreach (var (key, value) in items) _large.Update(key, new(1), RowOf(value));

        Assert.All(items, item => Assert.Equal(item.Value, Given.Text(_large.Find(item.Key)!.Versions)));
        _large.Clear();
        Assert.All(items.Keys, key => Assert.Null(_large.FindDigest(key)));
    }

    private void Read(StorageKey key)
    {
        if (_large.Find(key) is null) _large.Fill(key, _large.VersionOf(key), new(1), Row, CacheCause.Read);
    }

    private static StorageKey[] KeysOf(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(i => StorageKey.Of($"{prefix}{i}"))];

    private static byte[] RowOf(string? value)
    {
        if (value is null) return [];
        var row = new ByteWriter();
        VersionCodec.Write(row, new Record(0, Given.Value(value, 1)));
        return row.ToArray();
    }
}
