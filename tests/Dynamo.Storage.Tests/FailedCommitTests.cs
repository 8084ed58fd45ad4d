using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Dots are announced before they are on disk, and a failed commit may be on disk: no dot may name two writes.</summary>
public sealed class FailedCommitTests
{
    private static readonly RecordKey Key = new(StorageKey.Of("a"));
    private readonly FailingBackend _disk = new();
    private readonly List<Dot> _announced = [];
    private GroupCommit _writer = null!;
    private ulong _ids;

    [Fact]
    public async Task Dots_are_announced_before_the_commit()
    {
        using var store = Open();
        (Applied? Early, Record? Stored) seen = default;
        var applied = await store.WriteAsync([Put("x")], early => seen = (early[0], store.Read(Key)));
        Assert.Equal((applied[0], Record.None), seen);
    }

    [Theory]
    [InlineData(true, "recovery")]
    [InlineData(false, "recovery")]
    [InlineData(true, "crash")]
    [InlineData(false, "crash")]
    [InlineData(true, "shutdown")]
    [InlineData(false, "shutdown")]
    public async Task No_dot_of_a_failed_commit_is_minted_again(bool reachesDisk, string then)
    {
        using (var first = Open()) await PutAsync(first, "1");
        var store = Open();
        var digests = store.Digest(Key);
        store.Watch(commit => digests ^= Assert.Single(commit.Changes).Digests);

        (_disk.Fails, _disk.KeepsFailedWrites) = (true, reachesDisk);
        Assert.True((await Assert.ThrowsAsync<StoreException>(() => PutAsync(store, "2"))).MayHaveCommitted);
        _writer.CheckHealth();
        Assert.False((await Assert.ThrowsAsync<StoreException>(() => PutAsync(store, "refused"))).MayHaveCommitted);
        Assert.Contains("EIO", store.Failure);

        _disk.Fails = false;
        if (then == "shutdown") store.Dispose();
        if (then == "recovery") _writer.CheckHealth();
        else store = Open();
        await PutAsync(store, "3");

        Assert.Null(store.Failure);
        Assert.Equal(3, _announced.Count);
        Assert.Distinct(_announced);
        Assert.Equal(reachesDisk ? "1 2 3" : "1 3", Given.Text(store.Read(Key).Versions));
        if (then == "recovery") Assert.Equal(store.Digest(Key), digests);
    }

    [Fact]
    public async Task A_store_that_cannot_record_that_it_runs_serves_reads_and_announces_no_dot()
    {
        using (var first = Open()) await PutAsync(first, "1");
        _disk.Fails = true;
        using var store = Open();
        await Assert.ThrowsAsync<StoreException>(() => PutAsync(store, "2"));
        Assert.Single(_announced);
        Assert.Equal("1", Given.Text(store.Read(Key).Versions));
    }

    [Fact]
    public void A_failed_background_write_shows_without_a_commit()
    {
        using var store = Open();
        _disk.Fails = true;
        _writer.CheckHealth();
        Assert.Contains("EIO", store.Failure);
        _disk.Fails = false;
        _writer.CheckHealth();
        Assert.Null(store.Failure);
    }

    private static Mint Put(string value) => new(Key, Given.Write(value), ConflictMode.Siblings);

    private Task PutAsync(ReplicaStore store, string value) =>
        store.WriteAsync([Put(value)], early => _announced.Add(early[0].Minted!.Value));

    private ReplicaStore Open() => new(
        _disk,
        new StoreOptions("test", new StoreOwner("c", "n1"), () => new StoreId(++_ids)) { SyncsCommits = true, CacheBytes = 4096 },
        writer => new InlineDriver(_writer = writer));

    private sealed class FailingBackend : IBackend
    {
        private readonly MemoryBackend _rows = new();

        public bool Fails { get; set; }

        public bool KeepsFailedWrites { get; set; }

        public byte[]? Get(Table table, byte[] key) => _rows.Get(table, key);

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
            _rows.Scan(table, from, to, visit, isReversed);

        public IRowReader Snapshot() => _rows.Snapshot();

        public StoreException? CheckHealth() => Fails ? StoreErrors.DiskFailed("test", "EIO") : null;

        public void Write(RowBatch batch, bool sync)
        {
            if (!Fails || KeepsFailedWrites) _rows.Write(batch, sync);
            if (CheckHealth() is { } failure) throw failure;
        }

        public void Dispose() => _rows.Dispose();
    }
}
