using Dynamo.Core.Storage;

namespace Dynamo.Storage.Backend;

/// <summary>The key spaces of a store (docs/internals/formats.md). The names are part of the format.</summary>
internal enum Table : byte
{
    Meta,
    Records,
    Summaries,
    Names,
    Due,
    Hints,
    Trees,
}

internal enum OpenMode
{
    Writable,

    /// <summary>No file is changed; the write-ahead log is replayed in memory only.</summary>
    ReadOnly,

    /// <summary>Needs no write access, and skips damaged files and log records. The tables may not match each other.</summary>
    Salvage,
}

/// <summary>The compactions that may run.</summary>
internal enum CompactionMode
{
    Automatic,
    Manual,
    None,
}

/// <summary>The keys of a damaged file, both ends included.</summary>
/// <param name="Bytes">About the disk space of all rows in the range.</param>
internal sealed record DamagedRange(string File, Table Table, byte[] First, byte[] Last, long Bytes)
{
    /// <summary>Each record of the file has its own checksum, so deleting the unreadable ones repairs the range.</summary>
    public bool KeepsFile { get; init; }
}

/// <summary>Receives one row of a scan. It must not call the back end; the spans are valid during the call.</summary>
/// <returns>False ends the scan.</returns>
internal delegate bool RowVisitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>Ordered byte rows. Failures are <see cref="StoreException"/>s.</summary>
internal interface IRowReader : IDisposable
{
    /// <summary>A seek reads no disk, and steps over no deleted rows.</summary>
    bool HasCheapSeeks => false;

    /// <returns>The value, which nobody changes afterwards; null if there is no such row.</returns>
    byte[]? Get(Table table, byte[] key);

    /// <summary>Visits the rows with from &lt;= key &lt; to, in key order or its reverse.</summary>
    void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false);

    /// <summary>Visits the rows of several ranges, for less than a <see cref="Scan"/> each. It may stop at any row.</summary>
    /// <param name="ranges">Disjoint, and in ascending order.</param>
    /// <returns>The number of ranges that were visited to their ends. Scan the others, which also reports a failure.</returns>
    int SkipScan(Table table, IEnumerable<(byte[] From, byte[] To)> ranges, RowVisitor visit) => 0;
}

/// <summary>A key-value engine beneath the store: any thread reads, one thread at a time writes.</summary>
internal interface IBackend : IRowReader
{
    /// <summary>Records of this size or more may be kept in blob files.</summary>
    const int MinBlobBytes = 4096;

    DiskStats Stats => default;

    /// <inheritdoc cref="IStorageEngine.Warning"/>
    string? Warning => null;

    /// <inheritdoc cref="IStorageEngine.CommitDelay"/>
    TimeSpan CommitDelay => TimeSpan.Zero;

    /// <inheritdoc cref="IStorageEngine.CommitAge"/>
    TimeSpan CommitAge => TimeSpan.Zero;

    /// <inheritdoc cref="IStorageEngine.HasSlowReads"/>
    bool HasSlowReads => false;

    DiskSpace Space => DiskSpace.Unlimited;

    /// <summary>The disk space that logs and compactions may need, and the part that running compactions hold.</summary>
    (long NeededBytes, long TemporaryBytes) WorkSpace => default;

    /// <summary>A range whose rows the store must write again, before it calls <see cref="EndRewrite"/>.</summary>
    DamagedRange? RangeToRewrite => null;

    /// <summary>Reads several rows for less than a <see cref="IRowReader.Get"/> each.</summary>
    /// <returns>Null: the back end has no batched read, or a row has failed. Read the rows one by one then.</returns>
    byte[]?[]? TryGetMany(Table table, IReadOnlyList<byte[]> keys) => null;

    /// <summary>Applies a batch atomically. A batch that fails may still have been applied.</summary>
    void Write(RowBatch batch, bool sync);

    /// <summary>A point-in-time view of the records.</summary>
    IRowReader Snapshot();

    /// <summary>Returns the space of overwritten and deleted rows. May run beside reads and writes.</summary>
    /// <param name="spareBytes">The free disk space beyond the reserve.</param>
    void Compact(long spareBytes)
    {
    }

    /// <summary>As <see cref="Compact"/>, but also removes every byte of those rows from the files.</summary>
    /// <param name="spareBytes">The free disk space beyond the reserve.</param>
    /// <returns>Why such bytes may remain; null: none do.</returns>
    string? Scrub(long spareBytes) => null;

    /// <summary>From now on, large records may be kept in files of their own.</summary>
    void EnableBlobFiles()
    {
    }

    /// <summary>Estimates the garbage of the blob files, and throttles writes by its backlog until the next call.</summary>
    /// <param name="replacedBytes">The large records that writes have replaced since all records were last compacted.</param>
    BlobGarbage CheckGarbage(long replacedBytes, long spareBytes) => default;

    /// <summary>Compacts all records, as the step says. May run beside reads and writes.</summary>
    void CollectGarbage(GarbageStep step, long spareBytes)
    {
    }

    /// <summary>Ends a running compaction or recovery early, because the back end is about to close.</summary>
    void Interrupt()
    {
    }

    /// <returns>A fault that no write has reported and that needs <see cref="Recover"/>, or null.</returns>
    StoreException? CheckHealth() => null;

    /// <returns>The last failure of a compaction since the previous call, or null. Writes are not affected.</returns>
    StoreException? TakeCompactionError() => null;

    /// <summary>Chooses the size and the Bloom filters of new files, by the contents of the store.</summary>
    void FitNewFiles()
    {
    }

    void SetCompactions(CompactionMode mode)
    {
    }

    /// <summary>Makes compactions yield to this many reads and writes per second, as far as their backlog allows.</summary>
    void PaceCompactions(double requestsPerSecond)
    {
    }

    /// <summary>Searches the files for damage that hides intact records. Changes nothing.</summary>
    IReadOnlyList<FilePatch> FindPatches() => [];

    /// <returns>Null: the damage is not confined to a file that can be dropped.</returns>
    DamagedRange? Locate(StoreException damage) => null;

    /// <summary>Drops the damaged file, unless the rewrite has failed. Snapshots do not survive the drop.</summary>
    void EndRewrite(DamagedRange range, StoreException? failure)
    {
    }

    /// <summary>Makes the back end writable: after opening, and after a fault.</summary>
    /// <param name="mayLackWrites">Told each range in which the back end has lost writes, before a read can miss one.</param>
    void Recover(Action<KeyRange> mayLackWrites)
    {
    }
}
