using System.Runtime.InteropServices;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using static Dynamo.Storage.RocksDb.Native;

namespace Dynamo.Storage.RocksDb;

/// <summary>
/// RocksDB with a column family per table. A call during or after Dispose crashes the process: the owner must first
/// wait for all calls and dispose all snapshots.
/// </summary>
internal sealed unsafe partial class RocksDbBackend : IBackend
{
    private const uint CompactionReason = 1, ManifestReason = 4, ManifestWithoutLogReason = 6;
    private static readonly Table[] Tables = Enum.GetValues<Table>();
    private static readonly string[] FamilyNames =
        Array.ConvertAll(Tables, table => table == Table.Meta ? "default" : table.ToString().ToLowerInvariant());

    // Both texts are RocksDB's own. The system's message follows them, in the user's language.
    private static readonly string MissingTableFile = "No such file or directory: "
        + (OperatingSystem.IsWindows() ? "NewRandomAccessFile failed" : "While open a file for random read");

    private readonly string _folder;
    private readonly MemoryBudget _memory;
    private readonly bool _isWritable;
    private readonly Stack<Action> _cleanUp = [];
    private readonly nint[] _families = new nint[Tables.Length];
    private readonly nint _self;
    private readonly nint _pacer;
    private readonly nint _db;
    private readonly nint _readOptions;
    private readonly nint _writeOptions;
    private readonly nint _batch;
    private volatile StoreException? _backgroundError;
    private bool _partitionsFilters = true;

    public RocksDbBackend(string folder, MemoryBudget memory, OpenMode mode)
    {
        // RocksDB recognizes a UNC path only with backslashes.
        (_folder, _memory) = (OperatingSystem.IsWindows() ? Path.GetFullPath(folder) : folder, memory);
        (_isWritable, _recordFileBytes) = (mode == OpenMode.Writable, memory.TableFileBytes);
        (_self, _pacer) = (HandleOf(this), HandleOf(Pacer));
        _throttles = Array.ConvertAll(Tables, ThrottleOf);
        try
        {
            _readOptions = Own(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
            _writeOptions = Own(rocksdb_writeoptions_create(), rocksdb_writeoptions_destroy);
            _batch = Own(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
            _db = Own(Open(memory, mode), rocksdb_close);
            foreach (var family in _families) Own(family, rocksdb_column_family_handle_destroy);
            var blobs = ListBlobs();
            if (mode == OpenMode.ReadOnly) RequireFiles(blobs);
            if (_isWritable) SwitchLog();
        }
        catch (Exception e)
        {
            Dispose();
            if (e is not DllNotFoundException missing) throw;
            throw NativeLibraries.LoadFailure("RocksDB", "set dynamo.storage.engine = sqlite", missing);
        }
    }

    public DiskStats Stats => new()
    {
        CompactionDebtBytes = _families.Sum(family => Property(family, "estimate-pending-compaction-bytes")),
        IsStalled = _isThrottled
            || Property(_families[0], "is-write-stopped") + Property(_families[0], "actual-delayed-write-rate") > 0,
    };

    public byte[]? Get(Table table, byte[] key) => Get(_readOptions, table, key);

    public byte[]?[]? TryGetMany(Table table, IReadOnlyList<byte[]> keys)
    {
        var count = keys.Count;
        var (starts, lengths, slices, errors) = (new nint[count], new nint[count], new nint[count], new nint[count]);
        var joined = new byte[keys.Sum(key => key.Length)];
        fixed (byte* first = joined)
        {
            for (int i = 0, at = 0; i < count; at += keys[i++].Length)
            {
                keys[i].CopyTo(joined, at);
                (starts[i], lengths[i]) = ((nint)(first + at), keys[i].Length);
            }
            rocksdb_batched_multi_get_cf(_db, _readOptions, _families[(int)table], count, starts, lengths, slices, errors, 0);
        }
        var values = Array.ConvertAll(slices, Take);
        if (!errors.ContainsAnyExcept(0)) return values;
        Array.ForEach(errors, rocksdb_free);
        return null;
    }

    public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
        Scan(0, table, from, to, visit, isReversed);

    public void Write(RowBatch batch, bool sync)
    {
        rocksdb_writebatch_clear(_batch);
        foreach (var (operation, table, key, at) in batch.Edits)
        {
            var family = _families[(int)table];
            var value = batch[at];
            if (operation == RowOperation.Put)
                rocksdb_writebatch_put_cf(_batch, family, key, key.Length, value, value.Length);
            else if (operation == RowOperation.Delete)
                rocksdb_writebatch_delete_cf(_batch, family, key, key.Length);
            else
                rocksdb_writebatch_delete_range_cf(_batch, family, key, key.Length, value, value.Length);
        }
        nint error = 0;
        rocksdb_writeoptions_set_sync(_writeOptions, Convert.ToByte(sync));
        WriteThrottled(batch.Values.Length, ref error);
        Check(error);
    }

    public IRowReader Snapshot() => new PointInTime(this);

    public StoreException? CheckHealth() => _backgroundError;

    public void FitNewFiles()
    {
        if (!_isWritable || _backgroundError is not null) return;
        FitRecordFiles();
        var summaryBytes = Property(_families[(int)Table.Summaries], "live-sst-files-size");
        if (RocksDbOptions.PartitionsFilters(summaryBytes, _memory) == _partitionsFilters) return;
        _partitionsFilters = !_partitionsFilters;
        var blocks = _partitionsFilters ? "{partition_filters=true}" : "{partition_filters=false}";
        SetOption(Records, "block_based_table_factory", blocks);
        SetOption(_families[(int)Table.Summaries], "block_based_table_factory", blocks);
    }

    public void Dispose()
    {
        while (_cleanUp.TryPop(out var release)) release();
    }

    private nint Open(MemoryBudget memory, OpenMode mode)
    {
        var shared = Own(rocksdb_options_create(), rocksdb_options_destroy);
        var blocks = Own(rocksdb_block_based_options_create(), rocksdb_block_based_options_destroy);
        // A hit takes no lock and moves no list entry, unlike in the LRU cache. Entry size 0: the table sizes itself.
        var cache = Own(rocksdb_cache_create_hyper_clock((nint)memory.BlockCacheBytes, 0), rocksdb_cache_destroy);
        rocksdb_block_based_options_set_block_cache(blocks, cache);
        rocksdb_options_set_block_based_table_factory(shared, blocks);

        var tables = Array.ConvertAll(Tables, t => Parse(shared, RocksDbOptions.OfTable(t, memory)));
        // A compaction may ask for its filter before the open returns.
        if (Directory.Exists(_folder) && !Directory.EnumerateFiles(_folder, "*.blob").Any()) _blobs = BlobFiles.None;
        AddPacingFilters(tables);
        foreach (var queue in (ReadOnlySpan<Table>)[Table.Due, Table.Hints])
            rocksdb_options_add_compact_on_deletion_collector_factory(tables[(int)queue], 10_000, 5_000);
        var options = Parse(shared, RocksDbOptions.OfDatabase(memory, mode));
        rocksdb_options_add_eventlistener(options, ErrorListener());

        nint error = 0;
        var db = mode != OpenMode.Writable
            ? rocksdb_open_for_read_only_column_families(
                options, _folder, Tables.Length, FamilyNames, tables, _families, 0, ref error)
            : rocksdb_open_column_families(options, _folder, Tables.Length, FamilyNames, tables, _families, ref error);
        Check(error);
        return db;
    }

    // The first log after an open names no predecessor, so it would hide that the manifest has lost a flush.
    private void SwitchLog()
    {
        var batch = new RowBatch();
        batch.Delete(Table.Meta, [0]);
        Write(batch, sync: false);
        Flush(Table.Meta);
    }

    private void SetOption(nint family, string name, string value)
    {
        nint error = 0;
        rocksdb_set_options_cf(_db, family, 1, [name], [value], ref error);
        // The option applies even if the OPTIONS file, which the store never reads, cannot be written.
        rocksdb_free(error);
    }

    private nint Parse(nint defaults, string text)
    {
        var options = Own(rocksdb_options_create(), rocksdb_options_destroy);
        nint error = 0;
        rocksdb_get_options_from_string(defaults, text, options, ref error);
        Check(error);
        return options;
    }

    private nint ErrorListener()
    {
        // The C API calls every callback. On 64-bit platforms a callee may ignore its arguments.
        var no = (nint)(delegate* unmanaged<void>)&Ignore;
        var onError = (nint)(delegate* unmanaged<nint, uint, nint, void>)&OnBackgroundError;
        return rocksdb_eventlistener_create(_self, no, no, no, no, no, no, no, no, onError, no, no);
    }

    [UnmanagedCallersOnly]
    private static void Ignore()
    {
    }

    [UnmanagedCallersOnly]
    private static void OnBackgroundError(nint self, uint reason, nint status)
    {
        var backend = (RocksDbBackend)GCHandle.FromIntPtr(self).Target!;
        nint error = 0;
        rocksdb_status_ptr_get_error(status, ref error);
        if (error == 0) return;
        var failure = backend.ToException(error);
        var isOfManifest = reason is ManifestReason or ManifestWithoutLogReason
            || failure.Message.Contains("MANIFEST-", StringComparison.Ordinal);
        if (isOfManifest) backend.KeepFilesUntilReopen();
        if (isOfManifest || reason != CompactionReason)
        {
            backend._backgroundError = failure;
            return;
        }
        // A failed compaction has changed nothing, so writes go on.
        backend._compactionError = failure;
        rocksdb_reset_status(status);
    }

    // A failed manifest write may still have recorded new table files. RocksDB spares them only until the next change of
    // an option, and the store would not open without them. The failed job protects its files until this call returns.
    private void KeepFilesUntilReopen()
    {
        nint error = 0;
        if (_db != 0) rocksdb_disable_file_deletions(_db, ref error);
        rocksdb_free(error);
    }

    private byte[]? Get(nint options, Table table, byte[] key)
    {
        nint error = 0;
        var slice = rocksdb_get_pinned_cf(_db, options, _families[(int)table], key, key.Length, ref error);
        return error == 0 ? Take(slice) : throw ToException(error, key);
    }

    private static byte[]? Take(nint slice)
    {
        if (slice == 0) return null;
        try
        {
            var value = new ReadOnlySpan<byte>(rocksdb_pinnableslice_value(slice, out var length), (int)length);
            var copy = GC.AllocateUninitializedArray<byte>(value.Length);
            value.CopyTo(copy);
            return copy;
        }
        finally
        {
            rocksdb_pinnableslice_destroy(slice);
        }
    }

    private void Scan(nint snapshot, Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed)
    {
        fixed (byte* start = from, end = to)
        {
            var options = rocksdb_readoptions_create();
            rocksdb_readoptions_set_snapshot(options, snapshot);
            rocksdb_readoptions_set_iterate_upper_bound(options, end, to.Length);
            if (isReversed) rocksdb_readoptions_set_iterate_lower_bound(options, start, from.Length);
            rocksdb_readoptions_set_fill_cache(options, Convert.ToByte(table is not (Table.Records or Table.Trees)));
            var row = rocksdb_create_iterator_cf(_db, options, _families[(int)table]);
            try
            {
                if (isReversed) rocksdb_iter_seek_to_last(row);
                else rocksdb_iter_seek(row, from, from.Length);
                while (rocksdb_iter_valid(row) != 0)
                {
                    if (!visit(KeyAt(row), ValueAt(row))) return;
                    if (isReversed) rocksdb_iter_prev(row);
                    else rocksdb_iter_next(row);
                }
                nint error = 0;
                rocksdb_iter_get_error(row, ref error);
                Check(error);
            }
            finally
            {
                rocksdb_iter_destroy(row);
                rocksdb_readoptions_destroy(options);
            }
        }
    }

    private long Property(nint family, string name) =>
        rocksdb_property_int_cf(_db, family, $"rocksdb.{name}", out var value) == 0 ? value : 0;

    private string TextProperty(nint family, string name)
    {
        var value = rocksdb_property_value_cf(_db, family, $"rocksdb.{name}");
        var text = Marshal.PtrToStringUTF8(value) ?? "";
        rocksdb_free(value);
        return text;
    }

    private nint HandleOf(object target) =>
        Own(GCHandle.ToIntPtr(GCHandle.Alloc(target)), handle => GCHandle.FromIntPtr(handle).Free());

    private nint Own(nint handle, Action<nint> destroy)
    {
        _cleanUp.Push(() => destroy(handle));
        return handle;
    }

    private void Check(nint error)
    {
        if (error != 0) throw ToException(error);
    }

    // The C API reports a status only as text. While it opens a store, RocksDB calls some I/O errors corruption.
    private StoreException ToException(nint error, byte[]? row = null)
    {
        var status = Marshal.PtrToStringUTF8(error)!.ReplaceLineEndings(" ");
        rocksdb_free(error);
        var isDamage = status.Contains("IO error", StringComparison.Ordinal)
            ? status.Contains(MissingTableFile, StringComparison.Ordinal)
            : status.StartsWith("Corruption", StringComparison.Ordinal);
        if (!isDamage) return StoreErrors.DiskFailed(_folder, status);
        var isOfBlob = DamagedBlob.IsMatch(status);
        if (isOfBlob) _hasDamagedBlob = true;
        var isOfTableFile = status.Contains(".sst", StringComparison.Ordinal);
        return StoreErrors.Damaged(_folder, status, row, isOfWholeFile: !isOfBlob && !isOfTableFile);
    }

    private sealed class PointInTime : IRowReader
    {
        private readonly RocksDbBackend _backend;
        private readonly nint _snapshot;
        private readonly nint _options = rocksdb_readoptions_create();

        public PointInTime(RocksDbBackend backend)
        {
            (_backend, _snapshot) = (backend, rocksdb_create_snapshot(backend._db));
            rocksdb_readoptions_set_snapshot(_options, _snapshot);
        }

        public byte[]? Get(Table table, byte[] key) => _backend.Get(_options, table, key);

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
            _backend.Scan(_snapshot, table, from, to, visit, isReversed);

        public void Dispose()
        {
            rocksdb_readoptions_destroy(_options);
            rocksdb_release_snapshot(_backend._db, _snapshot);
        }
    }
}
