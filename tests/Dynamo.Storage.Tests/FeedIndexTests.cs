using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class FeedIndexTests
{
    private const string Bucket = StorageKey.DefaultBucket;
    private static readonly KeyPrefix All = new([]);

    [Fact]
    public async Task A_feed_raises_the_format()
    {
        using var folder = new StoreFolder { Engine = "sqlite" };
        using var store = folder.Open();
        await store.StoreAsync([Put("a")]);
        Assert.Equal(5, FormatMarker.Read(folder.At("store.db")));
        await store.BuildFeedAsync();
        await Task.Yield();
        Assert.Equal(6, FormatMarker.Read(folder.At("store.db")));
    }

    [Fact]
    public async Task A_feed_s_positions_survive_a_crash_but_not_a_copy()
    {
        using var folder = new StoreFolder();
        FeedPosition position;
        string crashed;
        using (var store = folder.Open())
        {
            await store.StoreAsync([Put("a")]);
            await store.BuildFeedAsync();
            await Task.Yield();
            position = store.Feeds.Read(Bucket, default, All, 10)!.To;
            await store.StoreAsync([Put("b")]);
            crashed = folder.CrashCopy();
        }
        using (var store = folder.OpenIn(crashed)) Assert.Equal(["b"], KeysAfter(store, position));
        await File.WriteAllTextAsync(folder.At("is-a-copy"), "");
        using var copy = folder.Open();
        Assert.Equal(["a", "b"], KeysAfter(copy, position));
    }

    [Fact]
    public async Task A_change_moves_the_row_and_hints_and_other_buckets_have_none()
    {
        using var store = new MemoryEngine(new StoreId(1));
        var changed = new List<string>();
        store.Feeds.Watch(changed.Add);
        await store.BuildFeedAsync();
        Mutation[] writes =
        [
            Put("a"), Put("b"), Put("hint") with { Key = new(StorageKey.Of("hint"), Given.N2) },
            Put("c") with { Key = new(StorageKey.Of("other", "c"u8)) }, Put("a") with { Set = Given.Value("w", 2) },
        ];
        foreach (var write in writes) await store.WriteAsync([write]);
        Assert.Equal(["b", "a"], KeysAfter(store, default));
        Assert.Equal([Bucket, Bucket, Bucket], changed);
        Assert.Equal(["b", "a"], KeysAfter(store, new(store.Feeds.All[Bucket].Id, store.LastCommit + 1)));
    }

    [Fact]
    public async Task Keys_with_one_token_share_a_page()
    {
        using var store = new MemoryEngine(new StoreId(1));
        await store.BuildFeedAsync();
        string[] names = ["a", "b", "c"];
        await store.WriteAsync([.. names.Select(name => Put(name) with
        {
            Key = new(new StorageKey(StorageKey.Of(name).Encoded, new Token(name == "c" ? ulong.MaxValue : 7))),
        })]);
        Assert.Equal(2, store.Feeds.Read(Bucket, default, All, 1)!.Rows.Length);
        Assert.Equal(names, KeysAfter(store, default));
    }

    private static MergeIn Put(string key) => new(new(StorageKey.Of(key)), Given.Value("v", 1), ConflictMode.Siblings);

    private static IEnumerable<string> KeysAfter(IStorageEngine store, FeedPosition position) =>
        store.RowsOf(Bucket, position, pageRows: 1).Select(row => $"{row.Key}");
}
