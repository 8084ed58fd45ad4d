using Dynamo.Cluster.Tests;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Disk;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.RocksDb;
using Dynamo.Storage.Tests.Sweep;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Large records in RocksDB's blob files.</summary>
[Trait("Level", "Gate")]
public sealed class BlobFileTests : IDisposable
{
    private const int Keys = 100;
    private const int ValueBytes = 10_000;
    private const long MiB = 1 << 20;
    private readonly StoreFolder _folder = new();

    private FileInfo[] Blobs => new DirectoryInfo(_folder.Data).GetFiles("*.blob");

    private long BlobBytes => Blobs.Sum(file => file.Exists ? file.Length : 0);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(100, 15, 0, 100_000, false)] // Under a third of the live data.
    [InlineData(100, 17, 0, 100_000, true)]
    [InlineData(100, 40, 64_000, 100_000, false)] // A pass would mostly rewrite small values.
    [InlineData(100, 5, 0, 400, true)] // The disk is filling up.
    [InlineData(100, 1, 0, -10, false)] // Too little to gain, even on a full disk.
    [InlineData(1, 30, 0, 100_000, false)] // A small store.
    public void A_collection_is_due_when_it_pays(int files, int garbageMiB, int tableMiB, int spareMiB, bool isDue) =>
        Assert.Equal(isDue, IsCollectionDue(Listing(files, 64 * MiB, garbageMiB, tableMiB), spareMiB));

    [Theory]
    [InlineData(0, 1500, 100_000, "None 0")] // Under a third of the live data.
    [InlineData(0, 1700, 100_000, "Find 0")]
    [InlineData(0, 1_000_000, 100_000, "Find 0")] // The count of a hot key moves no record.
    [InlineData(15, 200, 100_000, "None 0")] // Too little to rewrite the table files for.
    [InlineData(15, 500, 100_000, "Find 0")]
    [InlineData(0, 500, 400, "Find 0")] // The disk is filling up,
    [InlineData(0, 1200, 400, "Find 4")] // and writes slow down.
    [InlineData(12, 0, -10, "Collect 8")]
    public void Replaced_records_count_before_a_compaction_finds_them(int foundMiB, int replacedMiB, int spareMiB, string due)
    {
        var garbage = Listing(100, 64 * MiB, foundMiB, 0).Garbage(replacedMiB * MiB, spareMiB * MiB, 64 * MiB);
        Assert.Equal(due, $"{garbage.Step} {garbage.Backlog}");
    }

    [Theory]
    [InlineData(900, false)]
    [InlineData(1100, true)]
    public void Many_tiny_files_are_merged(int files, bool isDue) =>
        Assert.Equal(isDue, IsCollectionDue(Listing(files, 5000, 0, 64), 100_000));

    [Theory]
    [InlineData(100, 320, 10, 100_000, 10)] // The reserved space.
    [InlineData(3, 320, 10, 100_000, 3)]
    [InlineData(100, 320, 400, 100_000, 50)] // Large table files make passes dear,
    [InlineData(100, 320, 400, 1280, 20)] // but a pass takes at most half of the spare space.
    [InlineData(100, 1, 10, -10, 1)]
    public void A_pass_fits_the_disk(int newest, int reservedMiB, int tableMiB, int spareMiB, int files) =>
        Assert.Equal(files, Listing(100, 64 * MiB, 32, tableMiB).FilesInPass(newest, reservedMiB * MiB, spareMiB * MiB));

    [Fact]
    public async Task A_store_has_the_format_with_blob_files_from_its_first_write()
    {
        await FillAsync();
        using var store = _folder.Open();
        await store.CompactAsync();

        Assert.Equal(FormatMarker.Blobs, FormatMarker.Read(_folder.At("store.db")));
        Assert.InRange(BlobBytes, Keys * ValueBytes, Keys * ValueBytes * 1.02);
        Assert.Empty(Missing(store));
    }

    [Fact]
    public async Task A_compaction_returns_the_space_of_overwritten_values()
    {
        await FillAsync();
        using var store = _folder.Open();
        await PutAsync(store, Enumerable.Range(0, Keys / 2));
        await store.CompactAsync();

        Assert.InRange(BlobBytes, Keys * ValueBytes, Keys * ValueBytes * 1.02);
        Assert.Empty(Missing(store));
    }

    [SmallDiskFact]
    [Trait("Level", "Gate")]
    public async Task Overwrites_do_not_fill_the_disk_with_garbage()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 100);
        using var store = _folder.Open();
        // Twice the disk. One value in twenty stays, so that no file becomes garbage as a whole.
        for (var round = 0; round < 200; round++)
        {
            Assert.True(SpinWait.SpinUntil(() => store.Disk.UsedBytes < 60 * MiB, Given.Long));
            await PutAsync(store, Enumerable.Range(0, Keys).Concat(Enumerable.Range(Keys + (5 * round), 5)));
        }

        Assert.Empty(Missing(store));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_bad_record_costs_one_key_and_stops_no_write(bool isFoundByGet)
    {
        using var on = await OpenWithBadRecordAsync(7);
        var id = on.Store.Store;
        await PutAsync(on.Store, [0]);

        if (isFoundByGet) Assert.Equal(KeyOf(7).Key, Assert.Throws<StoreException>(() => on.Store.Read(KeyOf(7))).Damaged);
        else await Assert.ThrowsAsync<StoreException>(on.Store.CompactAsync);
        on.CheckHealth();
        on.CheckHealth();
        await on.Store.CompactAsync();

        Assert.Equal((id, null), (on.Store.Store, on.Store.Warning));
        Assert.Equal([7], Missing(on.Store));
        Assert.Equal([7], Enumerable.Range(0, Keys).Where(i => on.Store.Gaps.Covers(KeyOf(i).Key.Token)));
        Workload.CheckIndexes(on.Store);
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("truncated")]
    [InlineData("magic number")]
    [InlineData("compression type")]
    public async Task The_search_for_a_bad_record_deletes_none_of_a_file_that_can_be_put_back(string harm)
    {
        using var on = await OpenWithBadRecordAsync(7);
        var older = Blobs.Single().Name;
        await PutAsync(on.Store, Enumerable.Range(50, 20));
        await Assert.ThrowsAsync<StoreException>(on.Store.CompactAsync);
        var path = Blobs.Where(file => file.Name != older).MinBy(file => file.Name)!.FullName;
        var whole = await File.ReadAllBytesAsync(path);

        if (harm == "removed") File.Delete(path);
        else if (harm == "truncated") Overwrite(whole[..(whole.Length / 2)]);
        else if (harm == "magic number") Overwrite([0, .. whole[1..]]);
        else Overwrite([.. whole[..13], 0, .. whole[14..]]);
        on.CheckHealth();
        Overwrite(whole);
        var outcome = harm is "removed" or "truncated" ? "the repair of a blob file did not finish" : "the header of";
        Assert.Contains(on.Log, line => line.Contains(outcome));
        on.Reopen();
        Assert.Throws<StoreException>(() => on.Store.Read(KeyOf(7)));
        on.CheckHealth();

        Assert.Equal([7], Missing(on.Store));

        // RocksDB keeps the file open.
        void Overwrite(byte[] bytes)
        {
            using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
            file.Write(bytes);
        }
    }

    [Theory]
    [InlineData(1, true)] // The checksum.
    [InlineData(28, false)] // The number of records.
    [InlineData(32, true)] // The magic number.
    public async Task A_flipped_bit_in_a_footer_costs_no_record_and_stops_no_write(int bytesFromEnd, bool isFoundByGet)
    {
        await FillAsync();
        var intact = await FlipFooterAsync(bytesFromEnd);
        var path = Blobs.Single().FullName;
        using var on = new SteppedStore("rocksdb", _folder.Data);
        on.Reopen();
        var id = on.Store.Store;

        if (isFoundByGet)
        {
            Assert.Throws<StoreException>(() => on.Store.Read(KeyOf(7)));
        }
        else
        {
            // Garbage makes the compaction move the file's records.
            await on.Store.DropRangeAsync(KeyOf(7).Key.Token, KeyOf(7).Key.Token, on.Store.Digest(KeyOf(7)));
            await Assert.ThrowsAsync<StoreException>(on.Store.CompactAsync);
            await PutAsync(on.Store, [7]);
        }
        on.CheckHealth();

        Assert.Equal(intact, await File.ReadAllBytesAsync(path));
        Assert.Empty(Missing(on.Store));
        Assert.Equal((id, null, true), (on.Store.Store, on.Store.Warning, on.Store.Gaps.IsEmpty));
        Assert.Contains("was damaged, and is written again", Assert.Single(on.Log, line => line.Contains("footer of")));
    }

    [Fact]
    public async Task A_flipped_bit_in_a_header_costs_no_record()
    {
        await FillAsync();
        var path = Blobs.Single().FullName;
        var intact = await File.ReadAllBytesAsync(path);
        await File.WriteAllBytesAsync(path, [(byte)(intact[0] ^ 1), .. intact[1..]]);
        using var on = new SteppedStore("rocksdb", _folder.Data);
        on.Reopen();

        Assert.Throws<StoreException>(() => on.Store.Read(KeyOf(7)));
        on.CheckHealth();

        Assert.Equal(intact, await File.ReadAllBytesAsync(path));
        Assert.Empty(Missing(on.Store));
    }

    [Fact]
    public async Task A_node_leaves_a_truncated_blob_file_as_it_is()
    {
        await FillAsync();
        var path = Blobs.Single().FullName;
        var cut = (await File.ReadAllBytesAsync(path))[..^ValueBytes];
        await File.WriteAllBytesAsync(path, cut);
        var folder = new DataFolder(_folder.Data, new MemoryBudget(256 << 20));
        using var backend = folder.OpenBackend("rocksdb", OpenMode.Salvage);

        Assert.False(folder.Patch(backend, _ => { }));

        Assert.Equal(cut, await File.ReadAllBytesAsync(path));
    }

    [Fact]
    public async Task Behind_a_damaged_footer_each_record_is_judged_by_its_own_checksum()
    {
        await FillAsync();
        var bytes = await File.ReadAllBytesAsync(Blobs.Single().FullName);
        bytes.AsSpan(^(10 * ValueBytes)).Clear();
        await File.WriteAllBytesAsync(Blobs.Single().FullName, bytes);
        using var on = new SteppedStore("rocksdb", _folder.Data);
        on.Reopen();

        // The footer, the first bad record, and all others.
        for (var round = 0; round < 3; round++)
        {
            Assert.Throws<StoreException>(() => Missing(on.Store).Count());
            on.CheckHealth();
        }

        Assert.Equal(10, Missing(on.Store).Count());
    }

    [Fact]
    public async Task A_conversion_copies_the_records_behind_a_damaged_footer()
    {
        await FillAsync();
        await FlipFooterAsync(bytesFromEnd: 1);
        _folder.Engine = "sqlite";

        using var store = _folder.Open();

        Assert.Empty(Missing(store));
    }

    [Fact]
    public async Task A_store_without_a_blob_file_is_refused_until_the_file_is_back()
    {
        await FillAsync();
        var name = Blobs.Single().Name;
        File.Move(_folder.At(name), _folder.At("elsewhere"));
        Assert.Contains($"{name} is missing", Assert.Throws<StoreException>(() => _folder.Open()).Message);

        File.Move(_folder.At("elsewhere"), _folder.At(name));
        using var store = _folder.Open();
        Assert.Empty(Missing(store));
    }

    [Fact]
    public async Task A_marked_copy_without_a_blob_file_keeps_the_records_of_the_others()
    {
        await FillAsync();
        var lost = Blobs.Single();
        using (var first = _folder.Open())
        {
            await PutAsync(first, [Keys]);
            await first.CompactAsync();
        }

        lost.Delete();
        await File.WriteAllTextAsync(_folder.At("is-a-copy"), "");
        using var store = _folder.Open();

        Assert.Equal(ValueOf(Keys), store.Read(KeyOf(Keys)).Versions.Siblings.Single().Value.ToArray());
        Assert.Equal(Keys, Missing(store).Count(i => store.Gaps.Covers(KeyOf(i).Key.Token)));
    }

    private async Task FillAsync()
    {
        using var store = _folder.Open();
        await store.CloseGapAsync(Workload.First, Workload.Last, store.Gaps.Generation);
        await PutAsync(store, Enumerable.Range(0, Keys));
        await store.CompactAsync();
    }

    /// <returns>The file's former content.</returns>
    private async Task<byte[]> FlipFooterAsync(int bytesFromEnd)
    {
        var intact = await File.ReadAllBytesAsync(Blobs.Single().FullName);
        byte[] damaged = [.. intact];
        damaged[^bytesFromEnd] ^= 1;
        await File.WriteAllBytesAsync(Blobs.Single().FullName, damaged);
        return intact;
    }

    private async Task<SteppedStore> OpenWithBadRecordAsync(int key)
    {
        await FillAsync();
        var bytes = await File.ReadAllBytesAsync(Blobs.Single().FullName);
        bytes[bytes.AsSpan().IndexOf(ValueOf(key).AsSpan(100, 16))] ^= 1;
        await File.WriteAllBytesAsync(Blobs.Single().FullName, bytes);
        var on = new SteppedStore("rocksdb", _folder.Data);
        on.Reopen();
        return on;
    }

    private static bool IsCollectionDue(BlobFiles blobs, int spareMiB) =>
        blobs.Garbage(replacedBytes: 0, spareMiB * MiB, 64 * MiB).Step == GarbageStep.Collect;

    private static BlobFiles Listing(int files, long bytes, int garbageMiB, int tableMiB) =>
        new([.. Enumerable.Range(1, files).Select(number => new BlobFile(number, bytes, garbageMiB * MiB))], tableMiB * MiB);

    private static async Task PutAsync(IStorageEngine store, IEnumerable<int> keys) => await store.StoreAsync(
    [
        .. keys.Select(i => new Mint(
            KeyOf(i), Given.Write("", store.Read(KeyOf(i)).Versions.Clock) with { Value = ValueOf(i) },
            ConflictMode.Siblings)),
    ]);

    private static IEnumerable<int> Missing(IStorageEngine store) => Enumerable.Range(0, Keys)
        .Where(i => store.Read(KeyOf(i)).Versions.Siblings is not [var only] || !only.Value.Span.SequenceEqual(ValueOf(i)));

    private static RecordKey KeyOf(int i) => new(StorageKey.Of($"key-{i}"));

    private static byte[] ValueOf(int i)
    {
        var value = new byte[ValueBytes];
        new Random(i).NextBytes(value);
        return value;
    }
}
