using Dynamo.Cluster.Tests;
using Dynamo.Core.Storage;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Sqlite;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Conversions of the stores that releases wrote. OldStoreTests checks their values through a node.</summary>
public sealed class MigrationTests : IDisposable
{
    private const string Clean = "e485c56/store.tar.gz";
    private readonly StoreFolder _folder = new();

    public static TheoryData<string> Kept => [.. Versions.LegacyStores];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Kept))]
    public void Every_record_and_hint_and_the_cluster_state_survive_each_conversion(string kept)
    {
        var old = Unpack(kept);
        foreach (var engine in new[] { "sqlite", "rocksdb", "sqlite" })
        {
            _folder.Engine = engine;
            AssertHolds(old, _folder.Data);
            Assert.Equal(engine == "sqlite", File.Exists(_folder.At("store.sqlite")));
            Assert.Equal(engine == "rocksdb", File.Exists(_folder.At("CURRENT")));
        }
        Assert.Equal(FormatMarker.Current, FormatMarker.Read(_folder.At("store.db")));
    }

    [Fact]
    public void A_crash_at_any_step_loses_nothing_and_no_foreign_file_is_touched()
    {
        var (old, built) = (Unpack("e485c56/crashed.tar.gz"), "");
        File.WriteAllText(_folder.At("notes.log"), "mine");
        _folder.OnLog = line => built = line.EndsWith("verified", StringComparison.Ordinal) ? _folder.CrashCopy() : built;
        _folder.Open().Dispose();
        _folder.OnLog = null;

        // The steps of a replacement, by hand, with a crash after each.
        AssertRestarts();
        Directory.Move($"{built}/new-store.building", $"{built}/new-store.verified");
        AssertRestarts();
        foreach (var file in Directory.GetFiles(built, "store.db*"))
        {
            File.Delete(file);
            AssertRestarts();
        }
        Directory.Move($"{built}/new-store.verified", $"{built}/new-store.installing");
        foreach (var file in new DirectoryInfo($"{built}/new-store.installing").GetFiles())
        {
            AssertRestarts();
            file.MoveTo($"{built}/{file.Name}");
        }

        void AssertRestarts()
        {
            var crashed = _folder.CrashCopy(built);
            AssertHolds(old, crashed);
            Assert.Equal("mine", File.ReadAllText($"{crashed}/notes.log"));
        }
    }

    [Fact]
    public void A_damaged_record_is_named_and_the_old_file_is_kept()
    {
        var old = Unpack(Clean);
        _folder.Change("UPDATE kv SET v = x'01ff' WHERE t = (SELECT min(t) FROM kv)");
        using var store = _folder.Open();
        Assert.Equal(old.Figures.Keys - 1, store.Figures.Keys);
        Assert.Single(_folder.Log, line => line.StartsWith("not copied: the record of the key ", StringComparison.Ordinal));
        Assert.True(File.Exists(_folder.At("damaged-1/store.db")));
    }

    [SmallDiskFact]
    public void Without_room_for_a_copy_the_old_store_is_left_as_it_is()
    {
        using var disk = new SmallDisk(_folder.Data, megabytes: 2);
        Unpack(Clean);
        AssertRefused("a copy needs 4 MiB of free disk space, and 1 MiB are free");
    }

    [Theory]
    [InlineData("UPDATE meta SET value = x'01' WHERE name = 'store'", "has format 1; this program reads 2 to 7")]
    [InlineData("UPDATE meta SET value = x'08' WHERE name = 'store'", "has format 8; this program reads 2 to 7")]
    [InlineData("UPDATE meta SET value = x'03ff' WHERE name = 'store'", "is damaged")]
    [InlineData("UPDATE meta SET value = x'03ff' WHERE name = 'cluster'", "is damaged")]
    [InlineData("INSERT INTO recent VALUES (1, x''), (3, x'')", "row 2 of the table recent is missing")]
    public void A_store_that_cannot_be_converted_is_left_as_it_is(string change, string reason)
    {
        Unpack(Clean);
        _folder.Change(change);
        AssertRefused(reason);
    }

    [Fact]
    public void A_store_that_an_older_release_has_open_is_refused()
    {
        Unpack(Clean);
        using var running = new FileStream(_folder.At("lock"), FileMode.Create, FileAccess.ReadWrite, FileShare.None);
        AssertRefused("another node runs on the folder");
    }

    [Fact]
    public void An_old_store_beside_a_new_one_is_refused()
    {
        _folder.Open().Dispose();
        Unpack(Clean);
        AssertRefused("has files of two stores");
    }

    [Fact]
    public void A_foreign_file_that_RocksDB_would_take_for_its_own_is_not_touched()
    {
        Unpack(Clean);
        File.WriteAllText(_folder.At("20260101.log"), "mine");
        AssertRefused("RocksDB would take over the file 20260101.log");
    }

    private void AssertRefused(string reason)
    {
        var before = StoreFolder.Contents(_folder.Data);
        Assert.Contains(reason, Assert.Throws<StoreException>(() => _folder.Open()).Message);
        Assert.Equal(before, StoreFolder.Contents(_folder.Data));
    }

    private void AssertHolds(OldStore old, string folder)
    {
        using var store = _folder.OpenIn(folder);
        Assert.Equal((old.Figures.Keys, old.Figures.Hints), (store.Figures.Keys, store.Figures.Hints));
        Assert.True(store.Figures.Hints > 0 && store.Tombstones > 0);
        Assert.All(old.Records, r => Assert.Equal(Shown.Of(r.Record.Versions), Shown.Of(store.Read(r.Key).Versions)));
        Assert.Equal(old.Cluster, store.GetMeta("cluster"));
        Assert.Empty(Directory.GetDirectories(folder));
    }

    private OldStore Unpack(string kept)
    {
        var file = _folder.At("store.db");
        Versions.Unpack(kept, file);
        using var connection = Connection.Open(file, mayCreate: false);
        connection.KeepsLog = true;
        var old = new LegacyStore(connection, FormatMarker.Read(file)!.Value);
        return new OldStore(old.State.Figures, [.. old.Records((reason, _) => Assert.Fail(reason))], old.NamedValues().Single().Value);
    }

    private sealed record OldStore(StoreFigures Figures, (RecordKey Key, Record Record)[] Records, byte[] Cluster);
}
