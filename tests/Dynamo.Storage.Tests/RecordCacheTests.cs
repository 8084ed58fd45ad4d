using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class RecordCacheTests
{
    private static readonly StorageKey Key = StorageKey.Of("a");
    private readonly RecordCache _cache = new(4096);

    [Fact]
    public void A_hit_is_always_the_last_update()
    {
        var (random, last, hits) = (new Random(1), new Dictionary<StorageKey, (string Value, ulong Digest)>(), 0);
        for (var step = 1UL; step < 5000; step++)
        {
            // Some keys share a token, and some values are too large to keep.
            var number = random.Next(30);
            var key = new StorageKey(StorageKey.Of($"{number}").Encoded, new Token((ulong)number % 25));
            var value = $"{step}{new string('x', random.Next(random.Next(9) == 0 ? 2000 : 200))}";
            _cache.Update(key, step, RowOf(value));
            last[key] = (value, step);
            if (step % 500 == 0) _cache.Clear();
            foreach (var (known, expected) in last)
            {
                Assert.Equal(expected.Digest, _cache.FindDigest(known) ?? expected.Digest);
                if (_cache.Find(known) is not { } found) continue;
                Assert.Equal(expected.Value, Given.Text(found.Versions));
                hits++;
            }
        }
        Assert.True(hits > 30_000, $"only {hits} hits");
    }

    [Fact]
    public void A_read_that_a_commit_has_overtaken_is_not_cached()
    {
        var version = _cache.VersionOf(Key);
        _cache.Update(Key, 2, RowOf("new"));
        _cache.Fill(Key, version, 1, RowOf("old"));
        Assert.Equal("new", Given.Text(_cache.Find(Key)!.Versions));

        version = _cache.VersionOf(Key);
        _cache.Clear();
        _cache.Fill(Key, version, 1, RowOf("old"));
        Assert.Null(_cache.FindDigest(Key));
    }

    [Fact]
    public void A_digest_alone_is_no_record_unless_it_says_that_there_is_none()
    {
        _cache.Fill(Key, _cache.VersionOf(Key), 7, []);
        Assert.Equal((7UL, null), (_cache.FindDigest(Key), _cache.Find(Key)));
        _cache.Update(Key, 0, []);
        Assert.Equal((0UL, Record.None), (_cache.FindDigest(Key), _cache.Find(Key)));
    }

    [Fact]
    public void A_sharded_cache_holds_half_of_its_size_in_one_collection_and_clears_all_shards()
    {
        const int capacity = 2 << 20, valueBytes = 1 << 10;
        var cache = new RecordCache(capacity);
        var items = Enumerable.Range(0, capacity / 2 / valueBytes)
            .ToDictionary(i => Key.WithSortKey(BitConverter.GetBytes(i)), i => $"{i}".PadRight(valueBytes));
        foreach (var (key, value) in items) cache.Update(key, 1, RowOf(value));

        Assert.All(items, item => Assert.Equal(item.Value, Given.Text(cache.Find(item.Key)!.Versions)));
        cache.Clear();
        Assert.All(items.Keys, key => Assert.Null(cache.FindDigest(key)));
    }

    private static byte[] RowOf(string value)
    {
        var row = new ByteWriter();
        VersionCodec.Write(row, new Record(0, Given.Value(value, 1)));
        return row.ToArray();
    }
}
