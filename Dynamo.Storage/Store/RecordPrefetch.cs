using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Reads the committed records that a group of jobs will change, the uncached ones in batches. It runs on the writer,
/// which suits the page cache. While the disk is slow, the <see cref="Preloader"/> has cached them beforehand.
/// </summary>
internal sealed class RecordPrefetch(IBackend rows, RecordCache? cache)
{
    // RocksDB holds all values of a batch in memory, and works through 32 keys at a time anyway.
    private const int BatchKeys = 32;

    private readonly Dictionary<StorageKey, byte[]?> _rows = [];
    private readonly List<StorageKey> _batch = [];

    public void Load(List<CommitJob> jobs)
    {
        _rows.Clear();
        _batch.Clear();
        if (cache is null) return;
        foreach (var job in jobs)
        {
            foreach (var mutation in job.Mutations)
            {
                if (mutation.Key is not { HintFor: null, Key: var key }) continue;
                if (!cache.Has(key) && !_rows.ContainsKey(key) && !_batch.Contains(key)) _batch.Add(key);
                if (_batch.Count == BatchKeys) ReadBatch();
            }
        }
        if (_batch.Count > 2) ReadBatch();
    }

    public Record Get(RecordKey key) => key.HintFor is not null ? rows.GetRecord(key)
        : _rows.TryGetValue(key.Key, out var row) ? RecordRows.Decode(key.Key, new ByteReader(row))
        : cache?.Peek(key.Key) ?? rows.GetRecord(key);

    private void ReadBatch()
    {
        // One key is left to a get of its own: the duration of a batch does not tell a slow disk from preemption.
        _batch.RemoveAt(0);
        var values = rows.TryGetMany(Table.Records, _batch.ConvertAll(key => RowKeys.Of(new RecordKey(key))));
        for (var i = 0; i < values?.Length; i++) _rows[_batch[i]] = values[i];
        _batch.Clear();
    }
}
