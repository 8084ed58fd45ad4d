using System.IO.Hashing;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Memory;

/// <summary>Rows on the heap: a hash table for point access, and a sorted set of the keys for scans.</summary>
internal sealed class MemoryBackend : IBackend
{
    // Smaller values are overwritten in place and copied for readers. Larger ones are immutable and shared.
    private const int MaxReusedBytes = 4096;

    private readonly Lock _lock = new();
    private readonly Rows[] _tables = [.. Enum.GetValues<Table>().Select(_ => new Rows(new(KeyComparer.Instance)))];
    private int _snapshots;
    private MemoryBackend? _original;

    public bool HasCheapSeeks => true;

    public byte[]? Get(Table table, byte[] key)
    {
        lock (_lock)
        {
            _tables[(int)table].Values.TryGetValue(key, out var value);
            return value?.Length <= MaxReusedBytes ? value.AsSpan().ToArray() : value;
        }
    }

    public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false)
    {
        lock (_lock)
        {
            var rows = _tables[(int)table];
            foreach (var key in rows.Between(from, to, isReversed))
                if (!visit(key, rows.Values[key])) return;
        }
    }

    public void Write(RowBatch batch, bool sync)
    {
        lock (_lock)
        {
            foreach (var (operation, table, key, value) in batch.Edits)
            {
                var rows = _tables[(int)table];
                if (operation == RowOperation.Put) rows.Put(key, batch[value], mayOverwrite: _snapshots == 0);
                else if (operation == RowOperation.Delete) rows.Remove(key);
                else rows.Between(key, [.. batch[value]]).ToList().ForEach(rows.Remove);
            }
        }
    }

    public IRowReader Snapshot()
    {
        Dictionary<byte[], byte[]> records;
        lock (_lock)
        {
            _snapshots++;
            records = new(_tables[(int)Table.Records].Values, KeyComparer.Instance);
        }
        var snapshot = new MemoryBackend { _original = this };
        snapshot._tables[(int)Table.Records] = new Rows(records);
        return snapshot;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _original, null) is not { } original) return;
        lock (original._lock) original._snapshots--;
    }

    private sealed class Rows(Dictionary<byte[], byte[]> values)
    {
        private readonly SortedSet<byte[]> _keys = new(values.Keys, KeyComparer.Instance);

        public Dictionary<byte[], byte[]> Values { get; } = values;

        public IEnumerable<byte[]> Between(byte[] from, byte[] to, bool isReversed = false)
        {
            if (KeyComparer.Instance.Compare(from, to) >= 0) return [];
            var view = _keys.GetViewBetween(from, to);
            return (isReversed ? view.Reverse() : view).Where(key => !KeyComparer.Instance.Equals(key, to));
        }

        /// <param name="mayOverwrite">No snapshot shares the old array. Reusing it spares the collector a survivor.</param>
        public void Put(byte[] key, ReadOnlySpan<byte> value, bool mayOverwrite)
        {
            if (!Values.TryGetValue(key, out var old)) _keys.Add(key);
            if (mayOverwrite && value.Length <= MaxReusedBytes && old?.Length == value.Length) value.CopyTo(old);
            else Values[key] = value.ToArray();
        }

        public void Remove(byte[] key)
        {
            if (Values.Remove(key)) _keys.Remove(key);
        }
    }

    private sealed class KeyComparer : IComparer<byte[]>, IEqualityComparer<byte[]>
    {
        public static readonly KeyComparer Instance = new();

        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] key) => (int)XxHash3.HashToUInt64(key);
    }
}
