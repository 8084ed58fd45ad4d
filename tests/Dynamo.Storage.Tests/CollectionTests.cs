using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class CollectionTests
{
    private static readonly StoreOptions Options = new("memory", new StoreOwner("", ""), () => new StoreId(9));
    private static readonly VersionSet Value = Given.Value("v", 1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_item_raises_the_format_which_a_conversion_keeps(bool isHint)
    {
        using var folder = new StoreFolder();
        folder.Engine = "sqlite";
        var item = new RecordKey(Item("c", 1), isHint ? Given.N2 : null);
        using (var store = folder.Open())
        {
            await store.StoreAsync([Merge(StorageKey.Of("plain"))]);
            Assert.Equal(5, FormatMarker.Read(folder.At("store.db")));
            await store.StoreAsync([new MergeIn(item, Value, ConflictMode.Siblings)]);
            Assert.Equal(6, FormatMarker.Read(folder.At("store.db")));
        }
        folder.Engine = "rocksdb";
        using var converted = folder.Open();
        Assert.InRange(FormatMarker.Read(folder.At("store.db")) ?? 0, 6, 7);
        Assert.Equal(Value, converted.Read(item).Versions);
    }

    [Fact]
    public async Task A_collection_is_named_while_it_is_over_the_limit()
    {
        var (backend, items) = (new MemoryBackend(), Enumerable.Range(0, 12_000).Select(i => Item("big", i)).ToArray());
        using (var first = Open(backend, Options with { MaxCollectionItems = 4096 }))
            await first.WriteAsync([.. items.Append(Item("small", 1)).Select(Merge)]);

        using var store = Open(backend, Options with { MaxCollectionItems = 4096 });
        Assert.StartsWith("the collection b/big has outgrown", store.Warning, StringComparison.Ordinal);
        await store.WriteAsync([.. items.Skip(500).Select(item => new DropIf(new(item), Value))]);
        Assert.Null(store.Warning);
    }

    // The collection's summaries lie between those of the plain keys, and are more than a page of either task may read.
    [Fact]
    public async Task A_large_collection_is_skipped_by_listings_and_its_names_are_rewritten_in_pages()
    {
        var backend = new MemoryBackend();
        using var store = Open(backend, Options);
        StorageKey[] items =
            [.. Enumerable.Range(0, 52_000).Select(i => new StorageKey(Item("big", i).Encoded, new(1000 + (ulong)i)))];
        StorageKey[] plain = [.. Enumerable.Range(0, 200).Select(i =>
            new StorageKey(StorageKey.Of($"{i}").Encoded, new(60_000 * (ulong)i)))];
        await store.WriteAsync([.. items.Concat(plain).Select(Merge)]);
        Assert.Equal(plain[..20], store.ListKeys(KeyRange.All, [0], 20).Select(summary => summary.Key));

        var (rewrite, open) = (new RangeRewrite(backend, new("f", Table.Names, [0, 0], [0, 0], 0), _ => { }),
            new Transaction(backend, null, Options));
        while (!rewrite.IsDone)
        {
            open.Begin(new StoreState(Options.Owner));
            rewrite.Step(open);
            Assert.InRange(open.Batch.Edits.Length, 1, 50_001);
            backend.Write(open.Batch, sync: false);
            Assert.Equal(items.Length, store.ListItems(items[0], SortRange.All, int.MaxValue).Count);
        }
    }

    private static ReplicaStore Open(MemoryBackend backend, StoreOptions options) =>
        new(backend, options, writer => new InlineDriver(writer));

    private static StorageKey Item(string key, int number) =>
        StorageKey.Of("b", Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"{number}"));

    private static Mutation Merge(StorageKey key) => new MergeIn(new(key), Value, ConflictMode.Siblings);
}
