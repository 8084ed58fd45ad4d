using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class NameCacheTests
{
    private static readonly VersionSet Value = Given.Value("v", 1);

    [Theory]
    [InlineData(1, 1 << 20)]
    [InlineData(2, 1 << 20)]
    [InlineData(3, 8 << 10)]
    public async Task Cached_names_are_those_of_the_store_after_every_commit(int seed, int cacheBytes)
    {
        var options = new StoreOptions("memory", new("", ""), () => new StoreId(9)) { IsDurable = true, NameCacheBytes = cacheBytes };
        using var store = new ReplicaStore(new MemoryBackend(), options, writer => new InlineDriver(writer));
        var (random, stored, hits) = (new Random(seed), new HashSet<StorageKey>(), 0);
        for (var step = 0; step < 1500; step++)
        {
            var changed = Enumerable.Range(0, random.Next(4)).Select(_ => ItemOf(random)).ToArray();
            await store.WriteAsync([.. changed.Concat(changed.Take(random.Next(2))).Select(Toggle)]);
            var (item, max) = (ItemOf(random), random.Next(1, 140));
            var range = new SortRange(SortOf(random), random.Next(2) == 0 ? null : SortOf(random), random.Next(2) == 0);
            var expected = stored.Where(key => key.Collection.SequenceEqual(item.Collection) && range.Contains(key.SortKey))
                .Order(Comparer<StorageKey>.Create(range.Order)).Take(max);

            var cached = store.FindItems(item, range, max);

            hits += cached is { Count: > 0 } ? 1 : 0;
            Assert.Equal(expected, cached ?? store.ListItems(item, range, max));
        }
        Assert.InRange(hits, 20, 1500);

        Mutation Toggle(StorageKey item) => stored.Add(item) || !stored.Remove(item)
            ? new MergeIn(new(item), Value, ConflictMode.Siblings)
            : new DropIf(new(item), Value);
    }

    [Fact]
    public void A_read_that_a_commit_has_overtaken_is_not_cached()
    {
        var (cache, item) = (new NameCache(1 << 20), ItemOf(new Random(1)));

        cache.Fill(item, SortRange.All, max: 10, () =>
        {
            cache.Clear();
            return [item];
        });

        Assert.Null(cache.Find(item, SortRange.All, max: 10));
    }

    private static StorageKey ItemOf(Random random) => StorageKey.Of("b", [(byte)random.Next(2)], SortOf(random));

    // Short keys over few bytes, so that many are the prefixes and successors of others.
    private static byte[] SortOf(Random random) => random.GetItems<byte>([0, 1, 2, 0x80, 0xfe, 0xff], random.Next(1, 5));
}
