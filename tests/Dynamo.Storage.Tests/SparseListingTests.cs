using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Listings that take their names from a skip scan of RocksDB, and their digests from the cache.</summary>
public sealed class SparseListingTests : IDisposable
{
    private static readonly string[] Buckets = ["a", "b", "long"];
    private static readonly byte[] Value = "v"u8.ToArray();

    private readonly StoreFolder _folder = new("rocksdb");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Pages_equal_a_scan_with_a_warm_cache_and_with_a_cold_one(int seed)
    {
        var random = new Random(seed);
        StorageKey[] keys = [.. Enumerable.Range(0, 3000).Select(i => KeyOf(i, random))];
        using (var warm = _folder.Open())
        {
            await warm.StoreAsync([.. keys.Select(key => Put(key, CausalContext.Empty, random))]);
            await warm.StoreAsync([.. keys.Where(_ => random.Next(3) == 0).Select(key => Change(warm, key, random))]);
            await Task.Yield();
            Assert.Contains(keys, key => warm.FindLastingDigest(key) is not null);
            AssertListings(warm);
        }
        using var cold = _folder.Open();
        foreach (var key in keys.Where(_ => random.Next(2) == 0)) cold.Summary(key);
        Assert.Contains(keys, key => cold.FindLastingDigest(key) is not null);
        AssertListings(cold);
    }

    private static void AssertListings(IStorageEngine store)
    {
        var all = store.ScanSummaries(KeyRange.All.First, KeyRange.All.Last, null, int.MaxValue);
        foreach (var (bucket, pageSize) in Buckets.SelectMany(bucket => new[] { (bucket, 7), (bucket, 500) }))
        {
            List<KeySummary> listed = [];
            for (var isEnd = false; !isEnd;)
            {
                var rest = KeyRange.All with { After = listed is [.., var last] ? last.Key : null };
                var page = store.ListKeys(rest, StorageKey.EncodedStart(bucket, []), pageSize, needsSizes: false);
                listed.AddRange(page);
                isEnd = page.Count < pageSize;
            }
            Assert.Equal(all.Where(summary => summary.Key.Bucket == bucket).Select(Sizeless), listed.Select(Sizeless));
        }

        static KeySummary Sizeless(KeySummary summary) => summary with { Bytes = 0 };
    }

    // Every tenth key lies in one of a few crowded slices, and the others in sparse ones.
    private static StorageKey KeyOf(int number, Random random)
    {
        var slice = number % 10 == 0 ? 100 * random.Next(4) : random.Next(400);
        var key = StorageKey.Of(Buckets[random.Next(3)], Encoding.UTF8.GetBytes($"{number}"), random.Next(4) == 0 ? "s"u8 : []);
        return new(key.Encoded, new Token(((ulong)slice << 52) | (ulong)random.NextInt64(1L << 52)));
    }

    private static Mutation Put(StorageKey key, CausalContext context, Random random)
    {
        var write = new Write(context, Value, IsTombstone: false, WriteId: 0, TimestampMs: 0);
        return new Mint(new(key), write with { ExpiresMs = random.Next(4) == 0 ? 1000 : 0 }, ConflictMode.Siblings);
    }

    private static Mutation Change(IStorageEngine store, StorageKey key, Random random)
    {
        var held = store.Read(new RecordKey(key)).Versions;
        return random.Next(3) switch
        {
            0 => new DropIf(new(key), held),
            1 => new Mint(new(key), Given.Delete(held.Clock), ConflictMode.Siblings),
            _ => Put(key, held.Clock, random),
        };
    }
}
