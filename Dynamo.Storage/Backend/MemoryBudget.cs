namespace Dynamo.Storage.Backend;

/// <summary>Divides the memory of a node (dynamo.memory) among the store's caches and buffers.</summary>
internal readonly record struct MemoryBudget(long Bytes)
{
    public const long Min = 128 << 20;

    // The runtime, the actor system and the hash trees.
    private const long Baseline = 96 << 20;

    /// <summary>The runtime configuration of dynamo-host sets the switch.</summary>
    public static MemoryBudget Auto => new(AppContext.TryGetSwitch("Dynamo.IsServer", out var isServer) && isServer
        ? MachineMemory.Current.ForServer
        : MachineMemory.Current.ForEmbedded);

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

    public long BlockCacheBytes => Spare / 8;

    /// <summary>Capped, because the write-ahead log grows with it and is replayed after a crash.</summary>
    public long WriteBufferBytes => Math.Min(Spare / 5, 3 * MaxFileBytes);

    public int RecordCacheBytes => (int)Math.Min(Spare / 16, 1 << 30);

    /// <summary>Disk reads in flight. Each holds a thread and a record.</summary>
    public int ReadThreads => (int)Math.Clamp(Bytes >> 24, 8, 64);

    public long QueueBytes => Bytes / 8;

    public long CommitBytes => Bytes / 128;

    private long MaxFileBytes => Math.Clamp(DiskBytes / 80, 1 << 20, 64 << 20);

    private long Spare => Bytes - Baseline;
}
