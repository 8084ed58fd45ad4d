namespace Dynamo.Storage.Backend;

/// <summary>Divides the memory of a node (dynamo.memory) among its caches, buffers and requests.</summary>
internal readonly record struct MemoryBudget(long Bytes)
{
    public const long Min = 128 << 20;

    // The runtime, the actor system and the hash trees.
    private const long Baseline = 96 << 20;

    // The same under load, with the collector's youngest generation, the threads' stacks and the allocator's free lists.
    private const long LoadedBaseline = 224 << 20;

    /// <summary>The runtime configuration of dynamo-host sets the switch.</summary>
    public static MemoryBudget Auto => AppContext.TryGetSwitch("Dynamo.IsServer", out var isServer) && isServer
        ? new(MachineMemory.Current.ForServer)
        : new(MachineMemory.Current.ForEmbedded) { IsGuest = true };

    /// <summary>The node runs in an application that has not chosen its budget, so the caches stay small.</summary>
    public bool IsGuest { get; init; }

    /// <summary>The setting dynamo.storage.queue-bytes.</summary>
    public long MaxQueueBytes { get; init; } = long.MaxValue;

    /// <summary>The size of the store's file system. A small one gets small files, and so a small reserve.</summary>
    public long DiskBytes { get; init; } = long.MaxValue;

    /// <summary>Bytes per second that flushes and compactions may write; 0: no limit.</summary>
    public long CompactionRate { get; init; }

    public long TableFileBytes => Math.Min(Math.Max(WriteBufferBytes / 3, 8 << 20), MaxFileBytes);

    public int Processors { get; init; } = Environment.ProcessorCount;

    /// <summary>RocksDB's background threads. Further compactions may claim at most a sixteenth of the disk.</summary>
    public int BackgroundJobs => (int)Math.Min(Math.Clamp(Processors, 2, 8), 2 + (DiskBytes / 16 / CompactionBytes));

    /// <summary>The output of the largest usual compaction.</summary>
    public long CompactionBytes => 12 * TableFileBytes;

    /// <summary>Disk space for the logs, a flush and one compaction.</summary>
    public long ReserveBytes => (8 * TableFileBytes) + CompactionBytes;

    /// <summary>Disk space for the compactions that run beside the first. RocksDB keeps a quarter of its threads for flushes.</summary>
    public long ParallelReserveBytes => (BackgroundJobs - Math.Max(1, BackgroundJobs / 4) - 1) * CompactionBytes;

    public long BlockCacheBytes => (Spare / (IsGuest ? 8 : 12)) - NameCacheBytes;

    /// <summary>Taken from the block cache, where the same names would be otherwise.</summary>
    public long NameCacheBytes => Spare / 96;

    /// <summary>Capped, because the write-ahead log grows with it and is replayed after a crash.</summary>
    public long WriteBufferBytes => Math.Min(Spare / 5, 3 * MaxFileBytes);

    /// <summary>A small budget keeps a larger share, because one missing digest sends its whole batch to a reader.</summary>
    public long DigestCacheBytes => Math.Clamp(64 << 20, Spare / 32, Spare / 16);

    /// <summary>What the other caches leave, because a cached record saves far more work than a cached block.</summary>
    public long RecordCacheBytes => CacheBytes - BlockCacheBytes - NameCacheBytes - DigestCacheBytes;

    /// <summary>Used only while a backup follows the cluster.</summary>
    public long KeyLogBytes => Bytes / 32;

    /// <summary>Disk reads in flight. Each holds a thread and a record.</summary>
    public int ReadThreads => (int)Math.Clamp(Bytes >> 24, 8, 64);

    public long QueueBytes => Math.Min(Bytes / 8, MaxQueueBytes);

    /// <summary>For clients' requests and responses.</summary>
    public long RequestBytes => Bytes / 8;

    /// <summary>For the upkeep of all declared indexes.</summary>
    public long IndexBytes => Bytes / 32;

    public long CommitBytes => Bytes / 128;

    /// <summary>For memory that is allocated at the start: a node starts even if its budget exceeds the machine.</summary>
    public MemoryBudget Within(MachineMemory machine) => this with { Bytes = Math.Min(Bytes, Math.Max(Min, machine.Bytes)) };

    private long MaxFileBytes => Math.Clamp(DiskBytes / 80, 1 << 20, 64 << 20);

    // All caches. In a small budget they take their quarter although the rest could need more.
    private long CacheBytes => IsGuest ? Spare / 4 : Math.Max(Spare / 4, Bytes - OtherBytes);

    // Requests count twice, because the collector lets the heap grow to twice its live bytes.
    private long OtherBytes => LoadedBaseline + WriteBufferBytes + QueueBytes + (2 * RequestBytes) + IndexBytes;

    private long Spare => Bytes - Baseline;
}
