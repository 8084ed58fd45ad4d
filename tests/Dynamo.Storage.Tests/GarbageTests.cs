using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Overwrites that are too small in RocksDB's table files to make it compact them downwards.</summary>
[Trait("Level", "Soak")]
public sealed class GarbageTests : IDisposable
{
    private const int LargeKeys = 200;
    private const int LargeBytes = 400_000;
    private const int SmallKeys = 5000;
    private const int SmallBytes = 1000;
    private readonly StoreFolder _folder = new();
    private readonly Random _random = new(1);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(LargeKeys, LargeBytes, LargeBytes)]
    [InlineData(LargeKeys, LargeBytes, 10)]
    [InlineData(20_000, 3500, 10)]
    public async Task The_space_of_overwritten_values_returns_beside_small_ones(int keys, int oldBytes, int newBytes)
    {
        await FillAsync(keys, oldBytes);
        using var store = _folder.Open();

        await PutAsync(store, "large", keys, newBytes);

        AssertShrinks(store);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Garbage_from_before_a_restart_is_collected(bool wasCounted)
    {
        await FillAsync(LargeKeys, LargeBytes);
        using (var before = OpenWithoutCompactor()) await PutAsync(before, "large", LargeKeys, LargeBytes);
        if (!wasCounted) ForgetCount();

        using var store = _folder.Open();

        AssertShrinks(store);
    }

    [Fact]
    public async Task The_estimate_counts_each_overwrite_until_a_compaction_has_returned_its_space()
    {
        await FillAsync(LargeKeys, LargeBytes);
        using (var first = _folder.Open()) await PutAsync(first, "large", 10, LargeBytes);
        using var store = _folder.Open();

        Assert.True(SpinWait.SpinUntil(() => store.Disk.GarbageBytes > 0, Given.Long));
        Assert.InRange(store.Disk.GarbageBytes, 10 * LargeBytes, 10.1 * LargeBytes);
        await store.CompactAsync();
        Assert.True(SpinWait.SpinUntil(() => store.Disk.GarbageBytes == 0, Given.Long));
    }

    // The write-ahead log has a bound of its own.
    private void AssertShrinks(ReplicaStore store)
    {
        var limit = Math.Max(1.5 * store.Figures.Bytes, store.Figures.Bytes + (32 << 20));
        Assert.True(SpinWait.SpinUntil(() => DataBytes() < limit, Given.Long), $"{DataBytes()} bytes on disk, over {limit}");

        long DataBytes() => new DirectoryInfo(_folder.Data).GetFiles()
            .Where(file => file is { Exists: true, Extension: ".sst" or ".blob" }).Sum(file => file.Length);
    }

    private ReplicaStore OpenWithoutCompactor() => StorageEngines.OpenDurable(
        new StorageSettings("rocksdb", StoreFolder.Settings with { DataDir = _folder.Data }) { MemoryBytes = 512 << 20 },
        new StoreOptions("rocksdb", new StoreOwner("dynamo", "n1"), () => new StoreId(1)),
        writer => new InlineDriver(writer));

    // As in a store of 0.9.0.
    private void ForgetCount()
    {
        using var backend = new RocksDbBackend(_folder.Data, new MemoryBudget(512 << 20), OpenMode.Writable);
        var batch = new RowBatch();
        batch.Delete(Table.Meta, RowKeys.ReplacedBytes);
        backend.Write(batch, sync: true);
    }

    private async Task FillAsync(int keys, int valueBytes)
    {
        using var store = _folder.Open();
        await PutAsync(store, "small", SmallKeys, SmallBytes);
        await PutAsync(store, "large", keys, valueBytes);
        await store.CompactAsync();
    }

    private async Task PutAsync(ReplicaStore store, string prefix, int count, int valueBytes)
    {
        var keys = Enumerable.Range(0, count).Select(i => new RecordKey(StorageKey.Of($"{prefix}-{i}")));
        foreach (var chunk in keys.Chunk(Math.Min(1000, 4_000_000 / valueBytes)))
            await store.StoreAsync([.. chunk.Select(Overwrite)]);

        Mint Overwrite(RecordKey key)
        {
            var value = new byte[valueBytes];
            _random.NextBytes(value);
            return new(key, Given.Write("", store.Read(key).Versions.Clock) with { Value = value }, ConflictMode.Siblings);
        }
    }
}
