using System.Buffers.Binary;
using System.Security.Cryptography;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Disk;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;

namespace Dynamo.Storage;

/// <summary>Opens the engine that a node's settings name.</summary>
internal static class StorageEngines
{
    /// <summary>Opens a node's store, after converting it if it has an older format or another engine.</summary>
    /// <param name="cluster">With <paramref name="node"/>: the owner. Another owner's store is refused.</param>
    /// <param name="telling">Wraps the code that notifies the callers of one commit, on the writer's thread.</param>
    /// <param name="log">Receives a line for the operator about each fault, recovery and conversion.</param>
    /// <exception cref="StoreException">The store is damaged, newer than the program, or another node's.</exception>
    public static IStorageEngine Open(
        StorageSettings settings, string cluster, NodeId node, Action<Action>? telling = null, Action<string>? log = null)
    {
        if (settings.Engine == "memory") return new MemoryEngine(NewStoreId());
        var options = new StoreOptions(settings.Engine, new StoreOwner(cluster, node.Name), NewStoreId);
        return OpenDurable(settings, options with { Notify = telling ?? options.Notify, Log = log ?? options.Log });
    }

    /// <summary>Whether a data directory holds a store, of any format or engine.</summary>
    public static bool HasStore(string dataDir) => File.Exists(Path.Combine(dataDir, FormatMarker.FileName));

    /// <returns>Null: dynamo.storage.require-store would let the node start.</returns>
    internal static string? WhyStoreIsMissed(StorageSettings settings) =>
        !settings.RequiresStore || settings.Engine == "memory" || HasStore(settings.Sqlite.DataDir) ? null
        : new DataFolder(settings.Sqlite.DataDir, MemoryBudget.Auto).WhyNotStartEmpty();

    internal static ReplicaStore OpenDurable(
        StorageSettings settings, StoreOptions options, Func<GroupCommit, ICommitDriver>? driver = null)
    {
        var disk = settings.Sqlite;
        var memory = settings.Memory with { MaxQueueBytes = disk.QueueBytes };
        var folder = new DataFolder(disk.DataDir, memory with { CompactionRate = settings.CompactionRate });
        var caches = memory.Within(MachineMemory.Current);
        options = options with
        {
            IsDurable = true,
            SyncsCommits = disk.SyncsCommits,
            Rename = settings.Rename,
            RequiresStore = settings.RequiresStore,
            IsCopy = File.Exists(folder.CopyMark),
            Witness = new SharedMemoryWitness(folder, options.Owner),
            MaxCommit = (disk.CommitWrites, Math.Min(disk.CommitBytes, memory.CommitBytes)),
            MaxQueue = (disk.QueueWrites, memory.QueueBytes),
            ReserveBytes = settings.ReserveBytes,
            CacheBytes = caches.RecordCacheBytes,
            DigestCacheBytes = caches.DigestCacheBytes,
            NameCacheBytes = caches.NameCacheBytes,
            KeyLogBytes = memory.KeyLogBytes,
            ReadThreads = memory.ReadThreads,
        };
        var backend = DiskBackend.Open(folder, options);
        try
        {
            return new ReplicaStore(backend, options, driver);
        }
        catch
        {
            backend.Dispose();
            throw;
        }
    }

    private static StoreId NewStoreId() => new(BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)));
}
