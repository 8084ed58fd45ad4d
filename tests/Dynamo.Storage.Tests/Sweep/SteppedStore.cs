using Dynamo.Core.Versioning;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

/// <summary>A store on a real back end, without a writer thread: it commits and recovers when it is told to.</summary>
internal sealed class SteppedStore(string engine, string folder) : IDisposable
{
    // So small that RocksDB flushes after 200 kB.
    private const long MemoryBytes = 99 << 20;

    private GroupCommit? _writer;
    private ulong _ids;

    public List<string> Log { get; } = [];

    public ReplicaStore Store { get; private set; } = null!;

    public void Reopen()
    {
        Dispose();
        Store = StorageEngines.OpenDurable(
            new StorageSettings(engine, StoreFolder.Settings with { DataDir = folder }) { MemoryBytes = MemoryBytes },
            new StoreOptions(engine, new StoreOwner("dynamo", "n1"), () => new StoreId(++_ids))
            {
                Log = Log.Add,
                HasCheapSeeks = true,
            },
            writer => new Driver(_writer = writer));
    }

    /// <summary>Runs one health check, and any repair that the check starts.</summary>
    public void CheckHealth()
    {
        _writer?.CheckHealth();
        _writer?.Drain();
    }

    public void Dispose()
    {
        Store?.Dispose();
        _writer = null;
    }

    private sealed class Driver(GroupCommit writer) : ICommitDriver
    {
        public void Submit(CommitJob job)
        {
            writer.Queue.Add(job);
            writer.Drain();
        }

        public void Dispose() => writer.Close();
    }
}
