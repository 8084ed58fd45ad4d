using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <inheritdoc cref="IKeyLog"/>
/// <param name="maxBytes">The oldest commits give way beyond this.</param>
/// <param name="afterRunningCommit">Calls a function between two commits, with the number of the former.</param>
internal sealed class KeyLog(long maxBytes, Func<Action<long>, Task> afterRunningCommit) : IKeyLog
{
    private const int CommitBytes = 48;

    private readonly Lock _lock = new();
    private readonly Queue<(long Commit, byte[] Rows)> _commits = [];
    private readonly ByteWriter _rows = new();
    private long _bytes;

    // The log has every commit after this place. Null: it does not run.
    private LogPlace? _start;

    public async Task<LogPlace> KeepAsync(ulong id)
    {
        var place = default(LogPlace);
        await afterRunningCommit(commit =>
        {
            lock (_lock) place = (_start ??= new(id, commit)) with { Commit = commit };
        }).ConfigureAwait(false);
        return place;
    }

    public void Stop()
    {
        lock (_lock)
        {
            (_start, _bytes) = (null, 0);
            _commits.Clear();
        }
    }

    /// <summary>Call before the batch is written, so that no snapshot has a change without its key.</summary>
    public void Add(RowBatch batch)
    {
        lock (_lock)
        {
            if (_start is not { } start) return;
            _rows.Clear();
            foreach (var (operation, table, key, _) in batch.Edits)
                if (table == Table.Records && operation != RowOperation.DeleteRange) _rows.Bytes(key);
            if (_rows.Length == 0) return;
            _commits.Enqueue((batch.Commit, _rows.ToArray()));
            for (_bytes += CommitBytes + _rows.Length; _bytes > maxBytes;)
            {
                var oldest = _commits.Dequeue();
                _bytes -= CommitBytes + oldest.Rows.Length;
                _start = start with { Commit = oldest.Commit };
            }
        }
    }

    public StorageKey[]? KeysAfter(LogPlace place)
    {
        byte[][] later;
        lock (_lock)
        {
            if (_start?.Log != place.Log || _start.Value.Commit > place.Commit) return null;
            later = [.. _commits.Where(logged => logged.Commit > place.Commit).Select(logged => logged.Rows)];
        }
        var keys = new HashSet<StorageKey>();
        foreach (var rows in later)
            for (var from = new ByteReader(rows); !from.AtEnd;) keys.Add(RowKeys.KeyIn(from.BytesInPlace()));
        StorageKey[] sorted = [.. keys];
        Array.Sort(sorted, StorageKey.Compare);
        return sorted;
    }
}
