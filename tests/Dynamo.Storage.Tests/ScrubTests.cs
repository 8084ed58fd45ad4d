using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>An operator's compaction leaves no byte of a former value in the store's files.</summary>
[Trait("Level", "Gate")]
public sealed class ScrubTests : IDisposable
{
    private const int Keys = 3000;
    private static readonly byte[] Marker = "q7ZkXw2Jv9HbT4mYc6RpL0sE"u8.ToArray();
    private readonly StoreFolder _folder = new("sqlite");
    private readonly Random _random = new(1);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("sqlite")]
    [InlineData("rocksdb")]
    public async Task Former_values_of_any_size_leave_the_files_while_writes_go_on(string engine)
    {
        _folder.Engine = engine;
        int[] marked = [.. Enumerable.Range(0, Keys).Where(i => i % 5 == 0)];
        var expected = new byte[Keys][];
        using (var first = _folder.Open())
        {
            // Pages split and merge, which leaves copies of their rows behind.
            foreach (var chunk in Enumerable.Range(0, Keys).Chunk(100))
                await PutAsync(first, expected, chunk, i => ValueOf(i % 100 == 0 ? 100_000 : 3000, isMarked: i % 5 == 0));
            await first.CompactAsync();
        }
        Assert.NotEmpty(FilesWithMarker());
        using var store = _folder.Open();
        await PutAsync(store, expected, marked, _ => []);

        var compaction = store.CompactAsync();
        while (!compaction.IsCompleted)
            await PutAsync(store, expected, [_random.Next(Keys)], _ => ValueOf(3000, isMarked: false));
        await compaction;

        Assert.Empty(FilesWithMarker());
        using var reopened = _folder.OpenIn(_folder.CrashCopy());
        Assert.All(expected, (value, i) =>
            Assert.Equal(value, Assert.Single(reopened.Read(KeyOf(i)).Versions.Siblings).Value.ToArray()));
    }

    [Fact]
    public async Task A_large_value_leaves_the_blob_file_that_it_shares_with_a_live_one()
    {
        _folder.Engine = "rocksdb";
        using var store = _folder.Open();
        var expected = new byte[2][];
        await PutAsync(store, expected, [0, 1], key => [.. ValueOf(100_000, isMarked: key == 0), .. new byte[IBackend.MinBlobBytes]]);
        await store.CompactAsync();
        await PutAsync(store, expected, [0], _ => []);

        await store.CompactAsync();

        Assert.Empty(FilesWithMarker());
    }

    [Fact]
    public void Rows_that_are_put_and_deleted_during_a_rewrite_of_sqlite_stay_so()
    {
        Directory.CreateDirectory(_folder.Data);
        using var backend = new SqliteBackend(_folder.Data, OpenMode.Writable);
        var expected = new Dictionary<int, byte[]?>();
        foreach (var chunk in Enumerable.Range(0, Keys).Chunk(500)) Write(chunk, deletes: false);
        string? refusal = "";

        var rewrite = new Thread(() => refusal = backend.Scrub(long.MaxValue));
        rewrite.Start();
        while (rewrite.IsAlive) Write([_random.Next(Keys)], deletes: _random.Next(2) == 0);

        Assert.Null(refusal);
        Assert.All(expected, row => Assert.Equal(row.Value, backend.Get(Table.Records, BitConverter.GetBytes(row.Key))));

        void Write(int[] keys, bool deletes)
        {
            var batch = new RowBatch();
            foreach (var key in keys)
            {
                expected[key] = deletes ? null : ValueOf(10_000, isMarked: false);
                batch.Values.Append(expected[key]);
                if (deletes) batch.Delete(Table.Records, BitConverter.GetBytes(key));
                else batch.Put(Table.Records, BitConverter.GetBytes(key));
            }
            backend.Write(batch, sync: false);
        }
    }

    [Fact]
    public void Sqlite_says_that_it_has_no_room_for_a_rewrite()
    {
        Directory.CreateDirectory(_folder.Data);
        using var backend = new SqliteBackend(_folder.Data, OpenMode.Writable);

        Assert.Equal("a rewrite of store.sqlite needs 1 MiB of free space beyond dynamo.storage.reserve", backend.Scrub(spareBytes: 0));
    }

    [Fact]
    public async Task A_compaction_drops_the_table_that_an_interrupted_rewrite_has_left()
    {
        _folder.Open().Dispose();
        using (var connection = Connection.Open(_folder.At(SqliteBackend.FileName), mayCreate: false))
        {
            connection.Execute($"CREATE TABLE spare {TableRewrite.Columns}");
            connection.Execute($"INSERT INTO spare VALUES (0, x'01', x'{Convert.ToHexString(Marker)}')");
        }
        Assert.NotEmpty(FilesWithMarker());
        using var store = _folder.Open();

        await store.CompactAsync();

        Assert.Empty(FilesWithMarker());
    }

    [Fact]
    public Task A_compaction_of_rocksdb_fails_during_a_backup() => FailsDuringBackupAsync("rocksdb");

    [Fact]
    [Trait("Level", "Soak")]
    public Task A_compaction_of_sqlite_fails_during_a_backup() => FailsDuringBackupAsync("sqlite");

    [Fact]
    [Trait("Level", "Soak")]
    public void Sqlite_stops_dropping_a_copy_while_a_backup_holds_the_log_and_resumes_afterwards()
    {
        const int copyMiB = 100;
        var file = Path.Combine(Directory.CreateDirectory(_folder.Data).FullName, SqliteBackend.FileName);
        new SqliteBackend(_folder.Data, OpenMode.Writable).Dispose();
        using (var connection = Connection.Open(file, mayCreate: false))
        {
            connection.Execute($"CREATE TABLE spare {TableRewrite.Columns}");
            for (var i = 0; i < copyMiB; i++) connection.Execute($"INSERT INTO spare VALUES ({i}, x'01', randomblob(1 << 20))");
            Assert.True(connection.TryTruncateLog());
        }
        using var backend = new SqliteBackend(_folder.Data, OpenMode.Writable);

        using (backend.Snapshot())
        {
            Assert.Equal(StoreErrors.BackupRuns, backend.Scrub(long.MaxValue));
            Assert.InRange(new FileInfo($"{file}-wal").Length, 0, backend.WorkSpace.NeededBytes);
            Assert.Equal(GarbageStep.None, DueStep());
        }
        Assert.Equal(GarbageStep.Collect, DueStep());
        backend.CollectGarbage(GarbageStep.Collect, long.MaxValue);

        Assert.InRange(new FileInfo(file).Length, 0, 1 << 20);
        Assert.Equal(GarbageStep.None, DueStep());

        GarbageStep DueStep() => backend.CheckGarbage(replacedBytes: 0, long.MaxValue).Step;
    }

    private async Task FailsDuringBackupAsync(string engine)
    {
        _folder.Engine = engine;
        using var store = _folder.Open();
        var expected = new byte[1][];
        await PutAsync(store, expected, [0], _ => ValueOf(3000, isMarked: true));
        using (store.TakeSnapshot())
        {
            await PutAsync(store, expected, [0], _ => []);

            var failure = await Assert.ThrowsAsync<StoreException>(store.CompactAsync);

            Assert.EndsWith(StoreErrors.BackupRuns, failure.Message, StringComparison.Ordinal);
        }
        await store.CompactAsync();
        Assert.Empty(FilesWithMarker());
    }

    private static RecordKey KeyOf(int number) => new(StorageKey.Of($"key-{number}"));

    private static async Task PutAsync(ReplicaStore store, byte[][] expected, int[] keys, Func<int, byte[]> valueOf)
    {
        foreach (var key in keys) expected[key] = valueOf(key);
        await store.StoreAsync([.. keys.Select(Overwrite)]);

        Mint Overwrite(int key) => new(
            KeyOf(key), Given.Write("", store.Read(KeyOf(key)).Versions.Clock) with { Value = expected[key] },
            ConflictMode.Siblings);
    }

    private byte[] ValueOf(int maxBytes, bool isMarked)
    {
        var value = new byte[_random.Next(Marker.Length, maxBytes)];
        _random.NextBytes(value);
        if (isMarked) Marker.CopyTo(value, _random.Next(value.Length - Marker.Length));
        return value;
    }

    private string[] FilesWithMarker() =>
        [.. Directory.GetFiles(_folder.CrashCopy()).Where(file => File.ReadAllBytes(file).AsSpan().IndexOf(Marker) >= 0)];
}
