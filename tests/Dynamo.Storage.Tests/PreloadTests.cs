using System.Collections.Concurrent;
using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Disk;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>A store with its real threads, on a disk whose first read of each row can be held.</summary>
public sealed class PreloadTests : IDisposable
{
    private const int Threads = 8;
    private static readonly RecordKey[] Keys =
        [.. Enumerable.Range(0, Threads).Select(i => new RecordKey(StorageKey.Of($"{i}")))];

    private readonly ColdDisk _disk = new();
    private ReplicaStore _store;

    public PreloadTests() => _store = Open();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task The_records_of_a_write_are_read_in_parallel()
    {
        await FillAndRestartAsync();
        var met = Meet(Table.Records, Threads);

        await _store.StoreAsync(Merges("new", store: 2, Keys));

        Assert.True(met.IsSet);
        Assert.All(Keys, key => Assert.Equal("new old", Given.Text(_store.Read(key).Versions)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Background_reads_run_in_parallel_and_are_then_cached(bool isDigestOnly)
    {
        await FillAndRestartAsync();
        var met = Meet(isDigestOnly ? Table.Summaries : Table.Records, Threads);

        foreach (var key in _store.Preloading(Keys, key => new KeyRead(key, isDigestOnly)))
            Assert.Equal((true, !isDigestOnly), (_store.FindDigest(key) > 0, _store.Find(key) is not null));

        Assert.True(met.IsSet);
    }

    [Fact]
    public async Task A_listing_seeks_in_parallel()
    {
        await FillAndRestartAsync();
        var met = Meet(Table.Names, Threads, skipped: ReadAhead.Window);

        var listed = _store.ListKeys(KeyRange.All, StorageKey.EncodedStart(Keys[0].Key.Bucket, []), 100);

        Assert.True(met.IsSet);
        Assert.Equal(Keys.Select(key => key.Key).OrderBy(key => key.Token.Value), listed.Select(summary => summary.Key));
    }

    [Fact]
    public async Task The_writer_is_never_the_first_to_read_a_row()
    {
        var (value, hint) = (Given.Value("old", 1), new RecordKey(Keys[2].Key, Given.N2));
        var tombstone = value.Put(Given.Delete(value.Clock), Given.Dot(1, 1, 2));
        await _store.StoreAsync([new MergeIn(Keys[0], tombstone, ConflictMode.Siblings)]);
        await FillAndRestartAsync();
        // The record is cached, and its summary is not.
        _store.Read(Keys[0]);
        var onWriter = new ConcurrentQueue<Table>();
        _disk.OnFirstRead = table =>
        {
            if (Thread.CurrentThread.Name == "store writer") onWriter.Enqueue(table);
        };

        await _store.StoreAsync([new DropIf(Keys[0], tombstone), .. Merges("new", store: 2, Keys[1], hint)]);
        await _store.ScanInOrder(KeyRange.All.First, KeyRange.All.Last, null, 100, _ => { });
        await _store.ListInOrder(KeyRange.All, StorageKey.EncodedStart(Keys[0].Key.Bucket, []), 100, _ => { });
        await Task.Yield();

        Assert.Empty(onWriter);
        Assert.Equal(Record.None, _store.Read(Keys[0]));
    }

    [Fact]
    public async Task A_preload_that_a_commit_has_overtaken_loses_no_write()
    {
        await FillAndRestartAsync();
        var (held, release) = Hold();
        var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.StartPreload([new KeyRead(Keys[0])], loaded.SetResult);
        await held;

        await _store.StoreAsync(Merges("a", store: 2, Keys[0]));
        release();
        await loaded.Task.WaitAsync(Given.Long);
        await _store.StoreAsync(Merges("b", store: 3, Keys[0]));

        Assert.Equal("a b old", Given.Text(_store.Read(Keys[0]).Versions));
    }

    [Fact]
    public async Task A_write_keeps_its_place_while_it_preloads_and_is_committed_by_a_close()
    {
        await FillAndRestartAsync();
        var (held, release) = Hold();
        var first = _store.WriteAsync(Merges("a", store: 2, Keys[0]));
        await held;
        var second = _store.WriteAsync(Merges("b", store: 3, Keys[0]));

        _store.Dispose();
        release();

        Assert.Equal("a old", Given.Text((await first)[0].Versions));
        Assert.Equal("a b old", Given.Text((await second)[0].Versions));
    }

    [Fact]
    public async Task A_failed_preload_does_not_fail_its_write()
    {
        await FillAndRestartAsync();
        _disk.OnFirstRead = table =>
        {
            if (table == Table.Records) throw StoreErrors.DiskFailed("test", "EIO");
        };

        var applied = await _store.StoreAsync(Merges("new", store: 2, Keys[0]));

        Assert.Equal("new old", Given.Text(applied[0].Versions));
    }

    [Fact]
    public void Reads_count_as_slow_while_more_than_a_few_wait()
    {
        var timer = new ReadTimer();

        Assert.False(After(slowEvery: 100));
        Assert.True(After(slowEvery: 10));
        Assert.False(After(slowEvery: 1, bytes: 1 << 20));

        bool After(int slowEvery, int bytes = 1000)
        {
            for (var read = 1; read <= 2000; read++)
                timer.NoteGet(TimeSpan.FromMicroseconds(read % slowEvery == 0 ? 1000 : 20), bytes);
            return timer.IsSlow;
        }
    }

    private static ImmutableArray<Mutation> Merges(string value, ulong store, params RecordKey[] keys) =>
        [.. keys.Select(key => new MergeIn(key, Given.Value(value, store), ConflictMode.Siblings))];

    private ReplicaStore Open() => new(_disk, new StoreOptions("test", new StoreOwner("c", "n1"), () => new StoreId(9))
    {
        IsDurable = true,
        CacheBytes = 1 << 16,
        ReadThreads = Threads,
    });

    private async Task FillAndRestartAsync()
    {
        await _store.StoreAsync(Merges("old", store: 1, Keys));
        _store.Dispose();
        _store = Open();
        _disk.Cached.Clear();
    }

    // The event is set only if this many reads were in flight at once.
    private ManualResetEventSlim Meet(Table table, int reads, int skipped = 0)
    {
        var (met, inFlight, seen) = (new ManualResetEventSlim(), 0, 0);
        _disk.OnFirstRead = read =>
        {
            if (read != table || Interlocked.Increment(ref seen) <= skipped) return;
            if (Interlocked.Increment(ref inFlight) == reads) met.Set();
            if (!met.Wait(Given.Long)) _disk.OnFirstRead = null;
            Interlocked.Decrement(ref inFlight);
        };
        return met;
    }

    // Holds the next read of a record, after it has seen the row.
    private (Task Held, Action Release) Hold()
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var gate = new ManualResetEventSlim();
        _disk.OnFirstRead = table =>
        {
            if (table == Table.Records && held.TrySetResult()) gate.Wait(Given.Long);
        };
        return (held.Task.WaitAsync(Given.Long), gate.Set);
    }

    private sealed class ColdDisk : IBackend
    {
        private readonly MemoryBackend _rows = new();

        public ConcurrentDictionary<(Table, string), bool> Cached { get; } = [];

        public Action<Table>? OnFirstRead { get; set; }

        public bool HasSlowReads => true;

        public byte[]? Get(Table table, byte[] key)
        {
            var row = _rows.Get(table, key);
            Touch(table, key);
            return row;
        }

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false)
        {
            Touch(table, from);
            _rows.Scan(table, from, to, visit, isReversed);
        }

        public IRowReader Snapshot() => _rows.Snapshot();

        public void Write(RowBatch batch, bool sync) => _rows.Write(batch, sync);

        public void Dispose() => _rows.Dispose();

        private void Touch(Table table, byte[] key)
        {
            if (Cached.TryAdd((table, Convert.ToHexString(key)), true)) OnFirstRead?.Invoke(table);
        }
    }
}
