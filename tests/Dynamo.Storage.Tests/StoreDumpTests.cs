using Dynamo.Cluster.Tests;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Dump;
using Dynamo.Storage.RocksDb;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Reading the folder of a stopped node for a salvage. Every dump also checks that the folder is unchanged.</summary>
public sealed class StoreDumpTests : IDisposable
{
    private const int Keys = 60;
    private const int AllRecords = Keys + 2;
    private const int ValueBytes = 5000;
    private readonly StoreFolder _folder = new();

    public static TheoryData<string> Kept =>
    [
        .. Directory.GetFiles(Versions.At(), "*.gz", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) != "credentials.tar.gz")
            .Select(file => Path.GetRelativePath(Versions.At(), file)).Order(StringComparer.Ordinal),
    ];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Kept))]
    [Trait("Level", "Soak")]
    public async Task The_store_of_a_release_yields_what_a_node_finds_in_it(string kept)
    {
        Versions.Unpack(kept, _folder.At("store.db"));

        var (header, items, summary) = await DumpAsync(_folder.Data);

        using var store = _folder.Open(cluster: header.Cluster, node: header.Node);
        var hints = store.HintCounts().SelectMany(count => store.ScanHints(count.Owner, null, 1000)).ToArray();
        var records = store.Scan(KeyRange.All.First, KeyRange.All.Last, null, 1000).Concat(hints);
        Assert.NotEmpty(items);
        var committed = records.Select(stored => new BackupItem(stored.Key, stored.Record.Versions.Committed()));
        Assert.Equal(Sorted(committed.Where(item => !item.Set.IsEmpty)), Sorted(items));
        Assert.Equal((records.Count(), hints.Length, 0), (header.Records, summary.Hints, summary.Damaged));
        Assert.Equal(store.GetMeta("cluster"), header.State.ToArray());
    }

    [Theory]
    [InlineData("rocksdb")]
    [InlineData("sqlite")]
    public async Task Records_hints_and_set_aside_records_are_read_after_a_crash_and_after_a_stop(string engine)
    {
        foreach (var folder in (string[])[await FillAsync(engine), _folder.Data])
        {
            var (header, items, summary) = await DumpAsync(folder);

            Assert.Equal(("dynamo", "n1", AllRecords), (header.Cluster, header.Node, header.Records));
            Assert.Equal((AllRecords, 1, 1, 0), (summary.Records, summary.Hints, summary.SetAside, summary.Damaged));
            Assert.Equal(Sorted(Enumerable.Range(0, AllRecords).Select(ItemOf)), Sorted(items));
        }
    }

    [SmallDiskFact]
    [Trait("Level", "Soak")]
    public async Task A_read_only_file_system_is_read()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 20);
        var folders = new List<string>();
        foreach (var engine in (string[])["rocksdb", "sqlite"])
        {
            _folder.Engine = engine;
            folders.AddRange([_folder.At($"{engine} crashed"), _folder.At($"{engine} ?#%")]);
            using var store = _folder.OpenIn(folders[^1]);
            await PutAsync(store, Enumerable.Range(0, AllRecords));
            SmallDisk.Run("cp", "-a", folders[^1], folders[^2]);
        }
        foreach (var kept in (string[])["4813cbe/crashed.tar.gz", "e485c56/crashed.tar.gz", "e485c56/store.tar.gz"])
        {
            folders.Add(_folder.At(kept));
            Versions.Unpack(kept, Path.Combine(folders[^1], "store.db"));
        }
        SmallDisk.Run("mount", "-o", "remount,ro", _folder.Data);

        foreach (var folder in folders)
        {
            var (header, items, summary) = await DumpAsync(folder);
            Assert.NotEmpty(items);
            Assert.Equal((header.Records, 0L), ((long)items.Count, summary.Damaged));
        }
    }

    [Theory]
    [InlineData("rocksdb", "*.blob")]
    [InlineData("sqlite", "store.sqlite")]
    public async Task A_damaged_record_is_skipped_and_counted(string engine, string file)
    {
        await FillAsync(engine);
        Change(_folder.Data, file, bytes => bytes[bytes.AsSpan().IndexOf(ValueOf(7).AsSpan(4000, 16))] ^= 1);

        var (_, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal(Sorted(Enumerable.Range(0, AllRecords).Except([7]).Select(ItemOf)), Sorted(items));
        Assert.Equal(1, summary.Damaged);
        Assert.Contains("key-7 cannot be read", summary.Reasons.Single(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*.blob", 1, 0)]
    [InlineData("store.db", 8192, 1)]
    public async Task A_damaged_footer_or_format_marker_costs_no_record(string file, int bytesFromEnd, int damaged)
    {
        await FillAsync("rocksdb");
        Change(_folder.Data, file, bytes => bytes[^bytesFromEnd] ^= 1);

        var (_, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal((AllRecords, damaged), (items.Count, summary.Damaged));
    }

    [Fact]
    public async Task No_byte_of_a_blob_files_header_costs_a_record()
    {
        const int headerBytes = 30;
        await FillAsync("rocksdb");
        foreach (var offset in Enumerable.Range(0, headerBytes))
        {
            Change(_folder.Data, "*.blob", bytes => bytes[offset] ^= 1);
            var (_, items, summary) = await DumpAsync(_folder.Data);
            Change(_folder.Data, "*.blob", bytes => bytes[offset] ^= 1);

            Assert.Equal((offset, AllRecords, 0), (offset, items.Count, summary.Damaged));
        }
    }

    [Theory]
    [InlineData(7, 0)]
    [InlineData(-7, 0)] // Within the footer.
    [InlineData(-100, 1)]
    [InlineData(-10 * ValueBytes, 10)]
    public async Task A_blob_file_of_the_wrong_length_costs_only_the_records_beyond_its_end(int addedBytes, int lost)
    {
        await FillAsync("rocksdb");
        await using (var file = File.OpenWrite(Directory.GetFiles(_folder.Data, "*.blob").Single()))
            file.SetLength(file.Length + addedBytes);

        var (_, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal(AllRecords - lost, items.Count);
        Assert.Empty(Sorted(items).Except(Sorted(Enumerable.Range(0, AllRecords).Select(ItemOf))));
        Assert.InRange(summary.Damaged, lost, lost + 1);
    }

    [Theory]
    [InlineData("rocksdb", "*.log")]
    [InlineData("sqlite", "*-wal")]
    public async Task A_lost_log_is_reported(string engine, string file)
    {
        var crashed = await FillAsync(engine);
        foreach (var log in Directory.GetFiles(crashed, file)) await File.WriteAllBytesAsync(log, []);

        var (_, items, summary) = await DumpAsync(crashed);

        Assert.Equal(Keys, items.Count);
        Assert.Contains("the write-ahead log is missing or damaged", summary.Reasons.Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_its_state_a_store_still_yields_its_records_and_hints()
    {
        await FillAsync("rocksdb");
        using (var backend = new RocksDbBackend(_folder.Data, new MemoryBudget(512 << 20), OpenMode.Writable))
        {
            var batch = new RowBatch();
            batch.Values.Byte(0xff);
            batch.Put(Table.Meta, RowKeys.State);
            backend.Write(batch, sync: true);
        }

        var (header, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal(("unknown", AllRecords, true), (header.Node, items.Count, summary.Damaged > 0));
    }

    [Theory]
    [InlineData("INSERT INTO recent VALUES (1, x''), (3, x'ff')", 2, 0)]
    [InlineData("UPDATE kv SET k = x'7f' WHERE t = (SELECT min(t) FROM kv)", 1, 1)]
    public async Task Damage_that_stops_the_conversion_of_an_old_store_is_skipped(string change, int damaged, int lost)
    {
        Versions.Unpack("e485c56/store.tar.gz", _folder.At("store.db"));
        _folder.Change(change);

        var (header, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal((header.Records - lost, damaged), ((long)items.Count, summary.Damaged));
    }

    [Theory]
    [InlineData("rocksdb", "new-store.verified", 1)]
    [InlineData("rocksdb", "new-store.installing", 2)]
    [InlineData("sqlite", "new-store.installing", 2)]
    public async Task A_store_that_was_being_replaced_is_read(string engine, string step, int everyNthFile)
    {
        await FillAsync(engine);
        var files = new DirectoryInfo(_folder.Data).GetFiles().OrderBy(file => file.Name, StringComparer.Ordinal).ToArray();
        Directory.CreateDirectory(_folder.At(step));
        foreach (var chunk in files.Chunk(everyNthFile)) chunk[0].MoveTo(_folder.At($"{step}/{chunk[0].Name}"));

        var (_, items, summary) = await DumpAsync(_folder.Data);

        Assert.Equal((AllRecords, 0), (items.Count, summary.Damaged));
    }

    [Fact]
    public async Task A_folder_without_a_readable_store_or_with_a_running_node_is_refused()
    {
        await AssertRefusedAsync("there is no folder");
        Directory.CreateDirectory(_folder.Data);
        await AssertRefusedAsync("holds no store");
        using (_folder.Open()) await AssertRefusedAsync("a node runs on the folder");
        using (new FileStream(_folder.At("lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None))
            await AssertRefusedAsync("a node runs on the folder");
        File.Delete(_folder.At("CURRENT"));
        await AssertRefusedAsync("cannot be read without its files CURRENT and MANIFEST-*");
        _folder.Change("UPDATE meta SET value = x'7f'");
        await AssertRefusedAsync("has format 127");

        async Task AssertRefusedAsync(string reason)
        {
            await using var dump = new MemoryStream();
            var refusal = Assert.Throws<StoreException>(() => new StoreDumper(dump, default).Dump(_folder.Data));
            Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<(DumpHeader, List<BackupItem>, DumpSummary)> DumpAsync(string folder)
    {
        var before = Listing(folder);
        using var dump = new MemoryStream();
        new StoreDumper(dump, default).Dump(folder);
        Assert.Equal(before, Listing(folder));

        dump.Position = 0;
        var header = DumpHeader.Read(await StoreDump.ReadFrameAsync(dump, default));
        var items = new List<BackupItem>();
        while (await StoreDump.ReadFrameAsync(dump, default) is [_, ..] page)
            items.AddRange(new BackupPage(page, 0, null).Items());
        return (header, items, DumpSummary.Read(await StoreDump.ReadFrameAsync(dump, default)));
    }

    private static string[] Listing(string folder) =>
    [
        .. StoreFolder.Contents(folder),
        .. new DirectoryInfo(folder).GetFileSystemInfos("*", SearchOption.AllDirectories)
            .Select(entry => $"{entry.FullName} {entry.LastWriteTimeUtc.Ticks}").Order(StringComparer.Ordinal),
        $"{Directory.GetLastWriteTimeUtc(folder).Ticks}",
    ];

    private static void Change(string folder, string pattern, Action<byte[]> change)
    {
        var file = Directory.GetFiles(folder, pattern).Single();
        var bytes = File.ReadAllBytes(file);
        change(bytes);
        File.WriteAllBytes(file, bytes);
    }

    /// <returns>A copy of the folder from before its clean stop, in which the last two records are only in the log.</returns>
    private async Task<string> FillAsync(string engine)
    {
        _folder.Engine = engine;
        using (var first = _folder.Open())
        {
            await PutAsync(first, Enumerable.Range(0, Keys));
            await first.CompactAsync();
        }
        using var store = _folder.Open();
        await PutAsync(store, [Keys], hintFor: Given.N2);
        await PutAsync(store, [Keys + 1], RecordKey.SetAside);
        return _folder.CrashCopy();
    }

    private static async Task PutAsync(ReplicaStore store, IEnumerable<int> numbers, NodeId? hintFor = null) =>
        await store.StoreAsync(
            [.. numbers.Select(ItemOf).Select(item => new MergeIn(new(item.Key, hintFor), item.Set, ConflictMode.Siblings))]);

    private static string[] Sorted(IEnumerable<BackupItem> items) =>
        [.. items.Select(item => $"{item.Key} {Shown.Of(item.Set)}").Order(StringComparer.Ordinal)];

    private static BackupItem ItemOf(int number)
    {
        var set = Given.Value("", store: 9, start: 1 + number);
        return new(StorageKey.Of($"key-{number}"), new(set.Clock, [set.Siblings[0] with { Value = ValueOf(number) }]));
    }

    private static byte[] ValueOf(int number)
    {
        var value = new byte[ValueBytes];
        new Random(number).NextBytes(value);
        return value;
    }
}
