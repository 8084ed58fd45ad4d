using Dynamo.Storage.Backend;

namespace Dynamo.Storage.RocksDb;

/// <summary>RocksDB's tuning, as option strings. No option deletes data: only the cluster's rules may.</summary>
internal static class RocksDbOptions
{
    public static string OfDatabase(MemoryBudget memory, OpenMode mode) => string.Join(
        ';',
        mode == OpenMode.Salvage
            ? "wal_recovery_mode=kSkipAnyCorruptedRecords;paranoid_checks=false"
            // Each log describes its predecessor, so the replay stops at a hole, and last-commit shows the loss.
            : "track_and_verify_wals=true",
        "create_if_missing=true",
        "create_missing_column_families=true",
        $"max_background_jobs={memory.BackgroundJobs}",
        $"db_write_buffer_size={memory.WriteBufferBytes}",
        // Bounds the replay after a crash.
        $"max_total_wal_size={memory.WriteBufferBytes * 2 / 3}",
        $"rate_limiter_bytes_per_sec={(memory.CompactionRate > 0 ? memory.CompactionRate : 1L << 40)}",
        // The store has one writer.
        "allow_concurrent_memtable_write=false",
        // Preallocation would make an empty store take tens of megabytes.
        "allow_fallocate=false",
        // Without it, the fsync of a whole table file delays the fsync of a commit.
        "bytes_per_sync=1048576",
        // The store recovers by reopening, because it must learn the outcome of the failed commit.
        "max_bgerror_resume_count=0",
        "max_file_opening_threads=2",
        "info_log_level=WARN_LEVEL",
        "keep_log_file_num=2",
        "max_log_file_size=4194304",
        "stats_dump_period_sec=0");

    /// <summary>
    /// Whole Bloom filters are several times faster to probe than partitioned ones, but ruinous to reload, so they are
    /// written only while all fit a third of the cache. The filters take at most a twelfth of the summaries' bytes.
    /// </summary>
    public static bool PartitionsFilters(long summaryBytes, MemoryBudget memory) =>
        summaryBytes / 12 > memory.BlockCacheBytes / 3;

    public static long MemtableBytes(Table table, MemoryBudget memory) =>
        memory.WriteBufferBytes / (HasValues(table) ? 3 : 8);

    public static string OfTable(Table table, MemoryBudget memory)
    {
        var hasValues = HasValues(table);
        var hasPointReads = hasValues || table is Table.Summaries;
        var bufferBytes = MemtableBytes(table, memory);
        var fileBytes = Math.Min(Math.Max(bufferBytes, 8 << 20), memory.TableFileBytes);
        var blocks = string.Join(
            ';',
            // Indexes and filters count against the cache, in pieces small enough to evict.
            "cache_index_and_filter_blocks=true",
            "pin_l0_filter_and_index_blocks_in_cache=true",
            "index_type=kTwoLevelIndexSearch",
            hasPointReads ? "partition_filters=true;filter_policy=bloomfilter:10" : "partition_filters=false");
        return string.Join(
            ';',
            $"write_buffer_size={bufferBytes}",
            // Level 0 is merged into the whole base level, which must therefore be about as small.
            $"max_bytes_for_level_base={4 * bufferBytes}",
            $"target_file_size_base={fileBytes}",
            $"max_compaction_bytes={memory.CompactionBytes}",
            // The pacing filter would otherwise make RocksDB rewrite every file each 30 days.
            "periodic_compaction_seconds=0",
            // Writes slow down for compactions but never stop: a stopped writer could not react to a failing one.
            "level0_stop_writes_trigger=100000",
            "hard_pending_compaction_bytes_limit=0",
            // More files at a time mean fewer rewrites. Bloom filters keep point reads from paying for them.
            $"level0_file_num_compaction_trigger={(table is Table.Records or Table.Summaries or Table.Names ? 8 : 4)}",
            $"compression={(hasValues ? "kLZ4Compression" : "kNoCompression")}",
            // Without effect until blob files are enabled.
            $"min_blob_size={IBackend.MinBlobBytes};blob_file_size={fileBytes};blob_compression_type=kLZ4Compression",
            $"memtable_prefix_bloom_size_ratio={(hasPointReads ? "0.02" : "0")}",
            "memtable_whole_key_filtering=true",
            $"memtable_op_scan_flush_trigger={MaxSkippedRows(table)}",
            $"block_based_table_factory={{{blocks}}}");
    }

    // Queues are read from their head, across all the rows that were deleted there. Each linearizable put leaves such
    // rows in the queues of expiries and tombstones, which are read every second.
    private static int MaxSkippedRows(Table table) => table switch
    {
        Table.Due => 10_000,
        Table.Hints => 50_000,
        _ => 0,
    };

    private static bool HasValues(Table table) => table is Table.Records or Table.Hints;
}
