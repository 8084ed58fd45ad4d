using System.Globalization;
using System.Runtime.InteropServices;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using static Dynamo.Storage.RocksDb.Native;

namespace Dynamo.Storage.RocksDb;

// Table files: their compaction, the space that it needs, and the removal of a damaged file.
internal sealed unsafe partial class RocksDbBackend
{
    // RocksDB's kForce and kForceOptimized. The latter skips the bottom files that were written since the compaction began.
    private const byte AllBottomFiles = 2, OldBottomFiles = 3;

    private volatile StoreException? _compactionError;
    private StoreException? _takenError;
    private volatile CompactionMode _mode;
    private volatile bool _isInterrupted;

    public CompactionPacer Pacer { get; } = new();

    public (long NeededBytes, long TemporaryBytes) WorkSpace
    {
        get
        {
            var (files, blobs) = (LiveFiles(), ListBlobs());
            // Keys are random, so level 0 is merged with the whole base level.
            var baseLevel = Property(Records, "base-level");
            var merge = files.Where(file => file.Table == Table.Records && file.Level <= baseLevel).Sum(f => f.Bytes);
            var live = files.Select(file => file.Name).Concat(blobs.Files.Select(file => file.Name)).ToHashSet();
            var outputs = new DirectoryInfo(_folder).GetFiles()
                .Where(file => file.Extension is ".sst" or ".blob" && !live.Contains(file.Name) && file.Exists);
            // A collection writes both kinds of file.
            var collection = Math.Min(Math.Min(blobs.Bytes, blobs.TableBytes), _memory.CompactionBytes);
            var needed = Math.Max(_memory.ReserveBytes, merge / 3 * 4) + _memory.ParallelReserveBytes + collection;
            return (needed, outputs.Sum(file => file.Length));
        }
    }

    public void Compact(long spareBytes) => TryCompact(spareBytes, OldBottomFiles);

    public string? Scrub(long spareBytes)
    {
        // A snapshot that is taken later cannot see what was deleted before.
        var hasSnapshot = Property(Records, "num-snapshots") > 0;
        var isCollected = TryCompact(spareBytes, hasSnapshot ? OldBottomFiles : AllBottomFiles);
        if (hasSnapshot) return StoreErrors.BackupRuns;
        return isCollected ? null : "a blob file with deleted values is still in use, so compact again";
    }

    public void Interrupt()
    {
        _isInterrupted = true;
        rocksdb_disable_manual_compaction(_db);
    }

    public StoreException? TakeCompactionError() =>
        _compactionError is var last && last != _takenError ? _takenError = last : null;

    public void SetCompactions(CompactionMode mode)
    {
        if (mode == _mode) return;
        if (_mode == CompactionMode.None && !TryCall("rocksdb_resume_all_compactions", _db)) rocksdb_enable_manual_compaction(_db);
        _mode = mode;
        var isOff = mode == CompactionMode.Automatic ? "false" : "true";
        foreach (var family in _families) SetOption(family, "disable_auto_compactions", isOff);
        if (mode == CompactionMode.None && !TryCall("rocksdb_abort_all_compactions", _db)) AwaitCompactions();
    }

    public void PaceCompactions(double requestsPerSecond)
    {
        // Twelve files of level 0 and the base level.
        var usualBytes = _memory.WriteBufferBytes / 3 * 16;
        Pacer.Share = requestsPerSecond == 0 ? 1 : CompactionPacer.ShareFor(
            requestsPerSecond / _memory.Processors,
            _families.Max(Backlog),
            Stats.CompactionDebtBytes - usualBytes,
            _families.Sum(family => Property(family, "live-sst-files-size")) + usualBytes);
    }

    // Only the text of a status names the file. A file of level 0 spans all keys, and RocksDB cannot drop it.
    public DamagedRange? Locate(StoreException damage)
    {
        if (LocateBlob(damage) is { } blob) return blob;
        var files = LiveFiles();
        var damaged = files.Find(file => damage.Message.Contains($"/{file.Name}", StringComparison.Ordinal));
        if (damaged is not { Level: > 0 }) return null;
        var beneath = files.Where(file => file.Table == damaged.Table && file.Level >= damaged.Level
            && file.First.SequenceCompareTo(damaged.Last) <= 0 && file.Last.SequenceCompareTo(damaged.First) >= 0);
        var bytes = beneath.Sum(file => file.Bytes) * (damaged.Table == Table.Records ? ListBlobs().Expansion : 1);
        return new DamagedRange(damaged.Name, damaged.Table, damaged.First, damaged.Last, (long)bytes);
    }

    // With compactions off, the rewritten rows are in memory or in level 0, where no file is dropped.
    public void EndRewrite(DamagedRange range, StoreException? failure)
    {
        if (range.KeepsFile) _hasDroppedOneBlob = range.First.SequenceEqual(range.Last);
        if (failure is not null || range.KeepsFile) return;
        Flush(range.Table);
        nint error = 0;
        rocksdb_delete_file_in_range_cf(
            _db, _families[(int)range.Table], range.First, range.First.Length, range.Last, range.Last.Length, ref error);
        Check(error);
        if (LiveFiles().Exists(file => file.Name == range.File))
            throw StoreErrors.Damaged(_folder, $"{range.File} cannot be dropped");
    }

    // The Windows library can cancel only manual compactions. A pause returns once the running automatic ones have ended.
    private void AwaitCompactions()
    {
        Pacer.Share = 1;
        rocksdb_disable_manual_compaction(_db);
        nint error = 0;
        rocksdb_pause_background_work(_db, ref error);
        rocksdb_continue_background_work(_db, ref error);
        Check(error);
    }

    /// <returns>False: a blob file in which the compaction found garbage remains.</returns>
    private bool TryCompact(long spareBytes, byte bottomFiles)
    {
        CompactFamilies(_families, bottomFiles);
        var newest = ListBlobs().NewestWithGarbage;
        while (TryCollect(newest, spareBytes, bottomFiles)) continue;
        return ListBlobs().Files.All(file => file.Number > newest);
    }

    private void CompactFamilies(nint[] families, byte bottomFiles, Action<nint>? configure = null)
    {
        var (options, before) = (rocksdb_compactoptions_create(), _compactionError);
        rocksdb_compactoptions_set_bottommost_level_compaction(options, bottomFiles);
        rocksdb_compactoptions_set_allow_write_stall(options, 1);
        configure?.Invoke(options);
        foreach (var family in families) rocksdb_compact_range_cf_opt(_db, family, options, 0, 0, 0, 0);
        rocksdb_compactoptions_destroy(options);
        if ((_backgroundError ?? _compactionError) is { } error && error != before) throw error;
        if (_isInterrupted) throw new StoreException("the store was closed") { IsOfDisk = true };
        if (_mode == CompactionMode.None) throw new StoreException("the store is being repaired") { IsOfDisk = true };
    }

    private void AddPacingFilters(nint[] tables)
    {
        var (filter, records) = (Own(CreatePacingFilter(), rocksdb_compactionfilter_destroy), tables[(int)Table.Records]);
        foreach (var table in tables.Except([records])) rocksdb_options_set_compaction_filter(table, filter);
        // RocksDB owns a factory and its filters.
        rocksdb_options_set_compaction_filter_factory(records, rocksdb_compactionfilterfactory_create(
            _self,
            (nint)(delegate* unmanaged<void>)&Ignore,
            (nint)(delegate* unmanaged<nint, nint, nint>)&CreateRecordFilter,
            (nint)(delegate* unmanaged<nint, byte*>)&CompactionPacer.Name));
    }

    private nint CreatePacingFilter() => rocksdb_compactionfilter_create(
        _pacer,
        (nint)(delegate* unmanaged<void>)&Ignore,
        (nint)(delegate* unmanaged<nint, int, nint, nint, nint, nint, nint, nint, byte*, byte>)&CompactionPacer.Filter,
        (nint)(delegate* unmanaged<nint, byte*>)&CompactionPacer.Name);

    // In files of level 0. Garbage that is about to fill the disk counts like files beyond their limit.
    private long Backlog(nint family) => Math.Max(
        // RocksDB has this property only as text.
        long.Parse(TextProperty(family, "num-files-at-level0"), CultureInfo.InvariantCulture),
        family == Records && _garbageBacklog > 0 ? CompactionPacer.MaxLevel0Files + _garbageBacklog : 0);

    private void Flush(Table table)
    {
        nint error = 0;
        var options = rocksdb_flushoptions_create();
        rocksdb_flushoptions_set_allow_write_stall(options, 1);
        rocksdb_flush_cf(_db, options, _families[(int)table], ref error);
        rocksdb_flushoptions_destroy(options);
        Check(error);
    }

    private List<TableFile> LiveFiles()
    {
        var (list, files) = (rocksdb_livefiles(_db), new List<TableFile>());
        for (var i = 0; i < rocksdb_livefiles_count(list); i++)
        {
            files.Add(new TableFile(
                Path.GetFileName(Marshal.PtrToStringUTF8(rocksdb_livefiles_name(list, i))!),
                (Table)Array.IndexOf(FamilyNames, Marshal.PtrToStringUTF8(rocksdb_livefiles_column_family_name(list, i))),
                rocksdb_livefiles_level(list, i),
                rocksdb_livefiles_size(list, i),
                new ReadOnlySpan<byte>(rocksdb_livefiles_smallestkey(list, i, out var length), (int)length).ToArray(),
                new ReadOnlySpan<byte>(rocksdb_livefiles_largestkey(list, i, out length), (int)length).ToArray()));
        }
        rocksdb_livefiles_destroy(list);
        return files;
    }

    private sealed record TableFile(string Name, Table Table, int Level, long Bytes, byte[] First, byte[] Last);
}
