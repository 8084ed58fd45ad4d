using Dynamo.Storage.Backend;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Storage;

/// <param name="Engine">`rocksdb`, `sqlite` or `memory`.</param>
/// <param name="Sqlite">The settings of both durable engines; ignored by the memory engine.</param>
internal sealed record StorageSettings(string Engine, SqliteSettings Sqlite)
{
    /// <summary>The smallest <see cref="MemoryBytes"/> that a node can run with.</summary>
    public const long MinMemoryBytes = MemoryBudget.Min;

    /// <summary>The node's memory budget. By default as for dynamo.memory = auto.</summary>
    public long MemoryBytes { get => Memory.Bytes; init => Memory = new MemoryBudget(value); }

    /// <summary>Null: dynamo.cluster.former-name is not set.</summary>
    public ClusterRename? Rename { get; init; }

    /// <summary>Bytes per second that flushes and compactions may write; 0: no limit.</summary>
    public long CompactionRate { get; init; } = 128 << 20;

    /// <summary>With less free disk space, new values are refused. Null: follows the size of the store.</summary>
    public long? ReserveBytes { get; init; }

    /// <summary>A durable engine refuses a data directory without a store, unless it has the file start-empty.</summary>
    public bool RequiresStore { get; init; }

    internal MemoryBudget Memory { get; private init; } = MemoryBudget.Auto;
}
