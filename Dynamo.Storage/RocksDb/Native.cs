using System.Runtime.InteropServices;

namespace Dynamo.Storage.RocksDb;

/// <summary>
/// The functions of RocksDB's C API (rocksdb/c.h) that the store calls. The package's managed wrapper is not used,
/// because it generates bindings for the whole API at run time, which costs each node start a second of CPU.
/// </summary>
internal static unsafe partial class Native
{
    private const string Library = "rocksdb";

    private static readonly Lazy<nint> Loaded = new(Load);

    static Native() =>
        NativeLibrary.SetDllImportResolver(typeof(Native).Assembly, (name, _, _) => name == Library ? Loaded.Value : 0);

    // The package ships the musl build under another name, beside the glibc build.
    private static string FileName =>
        RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal) ? $"{Library}-musl" : Library;

    /// <summary>Calls a function that takes only the database, and that some builds of the library lack.</summary>
    public static bool TryCall(string function, nint db)
    {
        if (!NativeLibrary.TryGetExport(Loaded.Value, function, out var address)) return false;
        ((delegate* unmanaged<nint, void>)address)(db);
        return true;
    }

    private static nint Load()
    {
        if (OperatingSystem.IsLinux()) ShareSystemCppLibrary();
        return NativeLibrary.Load(FileName, typeof(Native).Assembly, null);
    }

    // RocksDB has its own copy of libstdc++, whose locale ids the loader shares with the copy that .NET has loaded. Unless
    // all other symbols come from that copy too, RocksDB's streams fail at the first number, and cut its texts short.
    private static void ShareSystemCppLibrary()
    {
        const int Lazily = 0x1, Globally = 0x100;
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "dlopen", out var open)) return;
        fixed (byte* name = "libstdc++.so.6"u8) ((delegate* unmanaged<byte*, int, nint>)open)(name, Lazily | Globally);
    }

    [LibraryImport(Library)] public static partial nint rocksdb_options_create();
    [LibraryImport(Library)] public static partial void rocksdb_options_destroy(nint options);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_get_options_from_string(
        nint defaults, string text, nint options, ref nint error);
    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_block_based_table_factory(nint options, nint blocks);
    [LibraryImport(Library)]
    public static partial void rocksdb_options_add_compact_on_deletion_collector_factory(
        nint options, nint window, nint deletions);
    [LibraryImport(Library)] public static partial void rocksdb_options_add_eventlistener(nint options, nint listener);
    [LibraryImport(Library)]
    public static partial nint rocksdb_eventlistener_create(
        nint state, nint destructor, nint flushBegin, nint flushEnd, nint compactionBegin, nint compactionEnd,
        nint subcompactionBegin, nint subcompactionEnd, nint ingested, nint error, nint stall, nint memtableSealed);
    [LibraryImport(Library)] public static partial void rocksdb_status_ptr_get_error(nint status, ref nint error);
    [LibraryImport(Library)] public static partial nint rocksdb_block_based_options_create();
    [LibraryImport(Library)] public static partial void rocksdb_block_based_options_destroy(nint blocks);
    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_block_cache(nint blocks, nint cache);
    [LibraryImport(Library)] public static partial nint rocksdb_cache_create_hyper_clock(nint bytes, nint entryBytes);
    [LibraryImport(Library)] public static partial void rocksdb_cache_destroy(nint cache);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open_column_families(
        nint options, string folder, int count, string[] names, nint[] familyOptions, Span<nint> families,
        ref nint error);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open_for_read_only_column_families(
        nint options, string folder, int count, string[] names, nint[] familyOptions, Span<nint> families,
        byte refuseLog, ref nint error);
    [LibraryImport(Library)] public static partial void rocksdb_column_family_handle_destroy(nint family);
    [LibraryImport(Library)] public static partial uint rocksdb_column_family_handle_get_id(nint family);
    [LibraryImport(Library)] public static partial void rocksdb_close(nint db);
    [LibraryImport(Library)] public static partial void rocksdb_free(nint memory);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int rocksdb_property_int_cf(nint db, nint family, string name, out long value);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_property_value_cf(nint db, nint family, string name);

    [LibraryImport(Library)] public static partial nint rocksdb_readoptions_create();
    [LibraryImport(Library)] public static partial void rocksdb_readoptions_destroy(nint options);
    [LibraryImport(Library)] public static partial void rocksdb_readoptions_set_snapshot(nint options, nint snapshot);
    [LibraryImport(Library)] public static partial void rocksdb_readoptions_set_fill_cache(nint options, byte fill);
    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_max_skippable_internal_keys(nint options, ulong count);
    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_iterate_upper_bound(nint options, byte* key, nint length);
    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_iterate_lower_bound(nint options, byte* key, nint length);
    [LibraryImport(Library)] public static partial nint rocksdb_create_snapshot(nint db);
    [LibraryImport(Library)] public static partial void rocksdb_release_snapshot(nint db, nint snapshot);
    [LibraryImport(Library)]
    public static partial nint rocksdb_get_pinned_cf(
        nint db, nint options, nint family, ReadOnlySpan<byte> key, nint length, ref nint error);
    [LibraryImport(Library)]
    public static partial void rocksdb_batched_multi_get_cf(
        nint db, nint options, nint family, nint count, ReadOnlySpan<nint> keys, ReadOnlySpan<nint> lengths,
        Span<nint> slices, Span<nint> errors, byte isSorted);
    [LibraryImport(Library)] public static partial byte* rocksdb_pinnableslice_value(nint slice, out nint length);
    [LibraryImport(Library)] public static partial void rocksdb_pinnableslice_destroy(nint slice);
    [LibraryImport(Library)] public static partial nint rocksdb_create_iterator_cf(nint db, nint options, nint family);
    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek(nint iterator, ReadOnlySpan<byte> key, nint length);
    [LibraryImport(Library), SuppressGCTransition] public static partial byte rocksdb_iter_valid(nint iterator);
    [LibraryImport(Library)] public static partial void rocksdb_iter_next(nint iterator);
    [LibraryImport(Library)] public static partial void rocksdb_iter_prev(nint iterator);
    [LibraryImport(Library)] public static partial void rocksdb_iter_seek_to_last(nint iterator);
    [LibraryImport(Library), SuppressGCTransition] public static partial byte* rocksdb_iter_key(nint iterator, out nint length);
    [LibraryImport(Library)] public static partial byte* rocksdb_iter_value(nint iterator, out nint length);
    [LibraryImport(Library)] public static partial void rocksdb_iter_get_error(nint iterator, ref nint error);
    [LibraryImport(Library)] public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library)] public static partial nint rocksdb_writeoptions_create();
    [LibraryImport(Library)] public static partial void rocksdb_writeoptions_destroy(nint options);
    [LibraryImport(Library)] public static partial void rocksdb_writeoptions_set_sync(nint options, byte sync);
    [LibraryImport(Library)] public static partial nint rocksdb_writebatch_create();
    [LibraryImport(Library)] public static partial void rocksdb_writebatch_destroy(nint batch);
    [LibraryImport(Library)] public static partial void rocksdb_writebatch_clear(nint batch);
    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_put_cf(
        nint batch, nint family, ReadOnlySpan<byte> key, nint keyLength, ReadOnlySpan<byte> value, nint valueLength);
    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_delete_cf(
        nint batch, nint family, ReadOnlySpan<byte> key, nint length);
    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_delete_range_cf(
        nint batch, nint family, ReadOnlySpan<byte> from, nint fromLength, ReadOnlySpan<byte> to, nint toLength);
    [LibraryImport(Library)]
    public static partial void rocksdb_write(nint db, nint options, nint batch, ref nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_compactionfilter_create(nint state, nint destructor, nint filter, nint name);
    [LibraryImport(Library)]
    public static partial nint rocksdb_compactionfilterfactory_create(nint state, nint destructor, nint create, nint name);
    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_compaction_filter_factory(nint options, nint factory);
    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_set_blob_garbage_collection_policy(nint options, int policy);
    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_set_blob_garbage_collection_age_cutoff(nint options, double share);
    [LibraryImport(Library)] public static partial void rocksdb_compactionfilter_destroy(nint filter);
    [LibraryImport(Library)] public static partial void rocksdb_options_set_compaction_filter(nint options, nint filter);
    [LibraryImport(Library)] public static partial nint rocksdb_compactoptions_create();
    [LibraryImport(Library)] public static partial void rocksdb_compactoptions_destroy(nint options);
    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_set_bottommost_level_compaction(nint options, byte mode);
    [LibraryImport(Library)]
    public static partial void rocksdb_compact_range_cf_opt(
        nint db, nint family, nint options, nint from, nint fromLength, nint to, nint toLength);
    [LibraryImport(Library)] public static partial void rocksdb_disable_manual_compaction(nint db);
    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_set_allow_write_stall(nint options, byte allow);
    [LibraryImport(Library)] public static partial void rocksdb_enable_manual_compaction(nint db);
    [LibraryImport(Library)] public static partial void rocksdb_pause_background_work(nint db, ref nint error);
    [LibraryImport(Library)] public static partial void rocksdb_continue_background_work(nint db, ref nint error);
    [LibraryImport(Library)] public static partial void rocksdb_reset_status(nint status);
    [LibraryImport(Library)] public static partial nint rocksdb_flushoptions_create();
    [LibraryImport(Library)] public static partial void rocksdb_flushoptions_destroy(nint options);
    [LibraryImport(Library)]
    public static partial void rocksdb_flushoptions_set_allow_write_stall(nint options, byte allow);
    [LibraryImport(Library)]
    public static partial void rocksdb_flush_cf(nint db, nint options, nint family, ref nint error);
    [LibraryImport(Library)] public static partial nint rocksdb_livefiles(nint db);
    [LibraryImport(Library)] public static partial void rocksdb_livefiles_destroy(nint files);
    [LibraryImport(Library)] public static partial int rocksdb_livefiles_count(nint files);
    [LibraryImport(Library)] public static partial nint rocksdb_livefiles_name(nint files, int index);
    [LibraryImport(Library)] public static partial nint rocksdb_livefiles_column_family_name(nint files, int index);
    [LibraryImport(Library)] public static partial int rocksdb_livefiles_level(nint files, int index);
    [LibraryImport(Library)] public static partial nint rocksdb_livefiles_size(nint files, int index);
    [LibraryImport(Library)]
    public static partial byte* rocksdb_livefiles_smallestkey(nint files, int index, out nint length);
    [LibraryImport(Library)]
    public static partial byte* rocksdb_livefiles_largestkey(nint files, int index, out nint length);
    [LibraryImport(Library)]
    public static partial void rocksdb_delete_file_in_range_cf(
        nint db, nint family, ReadOnlySpan<byte> first, nint firstLength, ReadOnlySpan<byte> last, nint lastLength,
        ref nint error);
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_options_cf(
        nint db, nint family, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_disable_file_deletions(nint db, ref nint error);
}
