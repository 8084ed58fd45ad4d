using System.Collections.Concurrent;
using Dynamo.Core.Versioning;
using Dynamo.Storage;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Tests.Support;

/// <summary>A data folder that goes with its test, and stores opened on it.</summary>
public sealed class StoreFolder(string engine = "rocksdb") : IDisposable
{
    private readonly TempFolder _temp = new();

    /// <summary>As reference.conf has them.</summary>
    internal static SqliteSettings Settings { get; } = new("data", SyncsCommits: true, CommitWrites: 4096, CommitBytes: 8 << 20, QueueWrites: 100_000, QueueBytes: 64 << 20);

    public string Engine { get; set; } = engine;

    public string Data => _temp.At("data");

    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>Runs at each line of the log, on the thread that logs.</summary>
    public Action<string>? OnLog { get; set; }

    public string At(string name) => _temp.At("data", name);

    internal ReplicaStore Open(ulong newId = 0xABC, SqliteSettings? settings = null, string cluster = "dynamo", string node = "n1") =>
        OpenIn(Data, newId, settings, cluster, node);

    /// <param name="newId">The first id that the store makes; it counts on from there.</param>
    internal ReplicaStore OpenIn(
        string folder, ulong newId = 0xABC, SqliteSettings? settings = null, string cluster = "dynamo", string node = "n1")
    {
        return StorageEngines.OpenDurable(
            new StorageSettings(Engine, (settings ?? Settings) with { DataDir = folder }) { MemoryBytes = 512 << 20 },
            new StoreOptions(Engine, new StoreOwner(cluster, node), () => new StoreId(newId++)) { Log = Log.Enqueue + OnLog });
    }

    /// <summary>The folder as a crash would leave it now: what the system has of it, without a close.</summary>
    /// <param name="from">Null: <see cref="Data"/>.</param>
    public string CrashCopy(string? from = null)
    {
        from ??= Data;
        // A flush or compaction may change the files meanwhile. The copy is then repeated.
        while (true)
        {
            var (copy, files) = (_temp.At($"crashed-{Guid.NewGuid():n}"), Listing());
            try
            {
                foreach (var (file, _) in files)
                {
                    var target = new FileInfo(Path.Combine(copy, Path.GetRelativePath(from, file)));
                    target.Directory!.Create();
                    File.Copy(file, target.FullName);
                }
            }
            catch (FileNotFoundException)
            {
                continue;
            }
            if (files.SequenceEqual(Listing())) return copy;
        }

        (string, long)[] Listing() =>
            [.. FilesIn(from).Select(file => (file, new FileInfo(file) is { Exists: true } info ? info.Length : -1))];
    }

    /// <summary>The name and a hash of each file that has content, to show that nothing was changed.</summary>
    public static string[] Contents(string folder) =>
    [
        .. FilesIn(folder).Where(file => new FileInfo(file).Length > 0).Order(StringComparer.Ordinal)
            .Select(file => $"{file} {System.IO.Hashing.XxHash3.HashToUInt64(File.ReadAllBytes(file))}"),
    ];

    /// <summary>Runs SQL on the file store.db of a store that is closed.</summary>
    public void Change(string sql)
    {
        using var connection = Connection.Open(At("store.db"), mayCreate: false);
        connection.Execute(sql);
    }

    public void Dispose() => _temp.Dispose();

    private static IEnumerable<string> FilesIn(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .Where(file => !file.EndsWith("lock", StringComparison.OrdinalIgnoreCase))
        // SQLite's WAL index on Windows: locked against reads while open, and rebuilt at each start.
        .Where(file => !file.EndsWith("-shm", StringComparison.Ordinal));
}
