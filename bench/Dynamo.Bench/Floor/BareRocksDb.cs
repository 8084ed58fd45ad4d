using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;

namespace Dynamo.Bench.Floor;

/// <summary>RocksDB with the product's tuning and none of its logic: one row per put, and no read before it.</summary>
internal sealed class BareRocksDb : IDisposable
{
    public const string SystemName = "floor-rocksdb";

    private readonly RocksDbBackend _rows;
    private readonly RowBatch _batch = new();
    private readonly int _rowBytes;

    public BareRocksDb(int valueBytes, long memoryBytes)
    {
        var folder = Directory.CreateDirectory(FolderOf(Environment.ProcessId));
        _rows = new RocksDbBackend(folder.FullName, new MemoryBudget(memoryBytes), OpenMode.Writable);
        _rowBytes = FrameSizes.KeyBytes + valueBytes;
    }

    /// <summary>The driver deletes the folder after the process has ended.</summary>
    public static string FolderOf(int processId) => Path.Combine(Path.GetTempPath(), $"dynamo-bench-floor-{processId}");

    public byte[]? Get(ReadOnlySpan<byte> key) => _rows.Get(Table.Records, key.ToArray());

    /// <param name="rows">Keys and values, alternating.</param>
    public void Commit(ReadOnlySpan<byte> rows)
    {
        _batch.Clear();
        for (; !rows.IsEmpty; rows = rows[_rowBytes..])
        {
            _batch.Values.Append(rows[FrameSizes.KeyBytes.._rowBytes]);
            _batch.Put(Table.Records, rows[..FrameSizes.KeyBytes].ToArray());
        }
        _rows.Write(_batch, sync: true);
    }

    public void Dispose() => _rows.Dispose();
}
