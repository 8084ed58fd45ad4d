using Dynamo.Cluster.Tests;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>The real back ends on disks that fill up, rot and lose power.</summary>
[Trait("Level", "Gate")]
public abstract class DiskFaultTests(string engineName) : IDisposable
{
    private readonly StoreFolder _folder = new(engineName);

    public void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    [SmallDiskFact]
    public async Task On_a_full_disk_reads_go_on_also_after_a_restart_and_writes_resume_when_there_is_room()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 32);
        using (var first = _folder.Open())
        {
            await first.StoreAsync([Put(0, 100_000)]);
            disk.Fill();
            Assert.True((await Assert.ThrowsAsync<StoreException>(() => first.StoreAsync([Put(1, 500_000)]))).IsOfDisk);
            Assert.Contains(_folder.Data, first.Failure ?? first.Space.Refusal);
            Assert.True(Holds(first, 0, 100_000));
        }
        disk.Fill();
        using var store = _folder.Open(newId: 2);
        Assert.Contains("the disk is full", store.Failure);
        Assert.True(Holds(store, 0, 100_000));
        // The hash trees are built from this scan, and a join needs them.
        var scanned = 0;
        var scan = store.ScanInOrder(KeyRange.All.First, KeyRange.All.Last, null, 10, page => scanned = page.Count);
        // An await would continue on the store's writer thread.
        Await(() => scan.IsCompleted);
        Assert.InRange(scanned, 1, 2);

        disk.Free();
        Await(() => (store.Failure ?? store.Space.Refusal) is null);
        await store.StoreAsync([Put(2, 100_000)]);
        Assert.True(Holds(store, 0, 100_000) && Holds(store, 2, 100_000));
        Assert.Contains("the store accepts writes again", _folder.Log);
    }

    [SmallDiskFact]
    public async Task A_store_that_has_filled_its_disk_takes_deletes_and_then_values_again()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 100);
        using var store = _folder.Open();
        var (id, puts, wasWarned) = (store.Store, new List<Applied>(), false);
        var refusal = await Assert.ThrowsAsync<StoreException>(async () =>
        {
            for (; ; wasWarned |= store.Warning is not null) puts.AddRange(await store.StoreAsync([Put(puts.Count, 100_000)]));
        });
        Assert.True(refusal.IsFull && wasWarned, refusal.Message);
        Assert.InRange(puts.Count, 300, 800);

        await store.StoreAsync(
            [.. puts.Take(puts.Count / 3).Select(put => new Mint(put.Key, Given.Delete(put.Versions.Clock), ConflictMode.Siblings))]);
        // SQLite returns the space, but has no room for the copy that would erase the values.
        if (_folder.Engine == "sqlite") await Assert.ThrowsAsync<StoreException>(store.CompactAsync);
        else await store.CompactAsync();
        Await(() => store.Space.Refusal is null);
        await store.StoreAsync([Put(puts.Count, 100_000)]);
        Assert.Equal(id, store.Store);

        // A flush above a compacted store is not merged with all of it.
        store.Dispose();
        using var again = _folder.Open();
        if (_folder.Engine == "rocksdb") Assert.InRange(again.Space.ReserveBytes >> 20, 20, 30);
    }

    [SmallDiskFact]
    public async Task A_reopen_that_finds_lost_commits_serves_nothing()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 32);
        using var on = new Sweep.SteppedStore(_folder.Engine, _folder.Data);
        on.Reopen();
        await on.Store.WriteAsync([Put(0, 1000)]);
        disk.Fill();
        await Assert.ThrowsAsync<StoreException>(() => on.Store.WriteAsync([Put(1, 500_000)]));
        // In place: truncating would free a block of the full disk, which the engine's log may take first.
        using (var lastCommit = File.Open(_folder.At("last-commit"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            lastCommit.Write([.. BitConverter.GetBytes(9L), .. BitConverter.GetBytes(~9L)]);
        disk.Free();
        on.CheckHealth();
        Assert.Contains("has lost its last 8 transactions", on.Store.Failure);
        Assert.Throws<StoreException>(() => on.Store.Read(KeyOf(0)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Damage_is_never_served_and_costs_only_the_records_in_the_damaged_block(int seed)
    {
        const int Keys = 2000;
        using (var first = _folder.Open())
        {
            await first.StoreAsync([.. Enumerable.Range(0, Keys).Select(i => Put(i, 1000))]);
            await first.NameAsync("cluster", [1, 2]);
            await first.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, first.Gaps.Generation);
        }
        // RocksDB flushes to level 0, where damage takes a copy of the store.
        _folder.Open().Dispose();
        var file = new DirectoryInfo(_folder.Data).GetFiles().MaxBy(f => f.Length)!.FullName;
        var bytes = await File.ReadAllBytesAsync(file);
        var rotten = ValueOf(seed, 1000)[100..116];
        for (int at; (at = bytes.AsSpan().IndexOf(rotten)) >= 0;) bytes[at] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);

        using var store = _folder.Open(newId: 2);
        var commits = new List<Committed>();
        store.Watch(commits.Add);
        using var snapshot = store.TakeSnapshot();
        Assert.Equal(KeyOf(seed).Key, Assert.Throws<StoreException>(() => store.Read(KeyOf(seed))).Damaged);
        Await(() => store.Warning is not null && store.Failure is null);

        var lost = Enumerable.Range(0, Keys).Where(i => !Holds(store, i, 1000)).ToArray();
        Assert.InRange(lost.Length, 1, 5);
        Assert.All(lost, i => Assert.Equal(0UL, store.Digest(KeyOf(i))));
        Assert.False(store.Gaps.IsNewStore);
        Assert.Equal(lost, Enumerable.Range(0, Keys).Where(i => store.Gaps.Covers(KeyOf(i).Key.Token)));
        Assert.Equal(Keys - lost.Length, store.Figures.Keys);
        Assert.Equal([1, 2], store.GetMeta("cluster"));
        Assert.True(Assert.Single(commits).IsReset);
        Assert.Contains(_folder.At("damaged-1"), store.Warning);
        Assert.Contains(_folder.Log, line => line.StartsWith($"not copied: the record of the key key-{seed} ", StringComparison.Ordinal));
        Assert.Throws<StoreException>(() => snapshot.Scan(KeyRange.All.First, KeyRange.All.Last, null, 1));
        await store.StoreAsync([Put(seed, 1000)]);
        await store.CompactAsync();
        Assert.True(Holds(store, seed, 1000));
    }

    [Fact]
    public async Task Deletes_return_their_disk_space_unasked()
    {
        using var store = _folder.Open();
        var puts = await store.StoreAsync([.. Enumerable.Range(0, 100).Select(i => Put(i, 500_000))]);
        await store.CompactAsync();
        Assert.True(store.Disk.UsedBytes > 50_000_000);
        await store.StoreAsync([.. puts.Skip(1).Select(put => new Mint(put.Key, Given.Delete(put.Versions.Clock), ConflictMode.Siblings))]);
        Await(() => store.Disk.UsedBytes < 20_000_000);
        Assert.True(Holds(store, 0, 500_000));
    }

    [LoopDiskFact]
    public async Task A_power_cut_loses_no_synced_write_and_does_lose_unsynced_ones()
    {
        Assert.Equal(0, await LostInPowerCutAsync(syncs: true));
        Assert.NotEqual(0, await LostInPowerCutAsync(syncs: false));
    }

    private async Task<int> LostInPowerCutAsync(bool syncs)
    {
        const int Keys = 200;
        using var disk = new LoopDisk(megabytes: 64);
        using var store = _folder.OpenIn(disk.At("data"), settings: StoreFolder.Settings with { SyncsCommits = syncs });
        for (var i = 0; i < Keys; i++)
        {
            await store.StoreAsync([Put(i, 5000)]);
            if (i is 80 or 160) await store.CompactAsync();
        }
        using var after = disk.AfterPowerCut();
        using var restarted = _folder.OpenIn(after.At("data"));
        return Enumerable.Range(0, Keys).Count(i => !Holds(restarted, i, 5000));
    }

    private static void Await(Func<bool> condition) => Assert.True(SpinWait.SpinUntil(condition, Given.Long));

    private static RecordKey KeyOf(int i) => new(StorageKey.Of($"key-{i}"));

    private static Mint Put(int i, int bytes) =>
        new(KeyOf(i), Given.Write("") with { Value = ValueOf(i, bytes) }, ConflictMode.Siblings);

    private static bool Holds(IStorageEngine store, int i, int bytes) =>
        store.Read(KeyOf(i)).Versions.Siblings is [var only] && only.Value.Span.SequenceEqual(ValueOf(i, bytes));

    private static byte[] ValueOf(int i, int bytes)
    {
        var value = new byte[bytes];
        new Random(i).NextBytes(value);
        return value;
    }
}

public sealed class SmallDiskFactAttribute : FactAttribute
{
    public SmallDiskFactAttribute() => Skip = SmallDisk.WhyNot;
}
