using System.IO.Hashing;

namespace Dynamo.Client.Indexes;

/// <summary>
/// The entries that a follower wrote last for each record, since an event does not tell the former value. They are only
/// hints: each is checked before it is deleted. Thread-safe.
/// </summary>
internal sealed class RecentEntries(IndexHost host)
{
    private const int RecordBytes = 80, EntryBytes = 110;

    private readonly Lock _lock = new();
    private Dictionary<ulong, DynamoKey[]> _young = [], _old = [];
    private long _youngBytes;

    public bool Has(IndexedRecord record)
    {
        var id = IdOf(record);
        lock (_lock) return _young.ContainsKey(id) || _old.ContainsKey(id);
    }

    /// <returns>The entries that the record has lost; null: its former state is not remembered.</returns>
    public DynamoKey[]? Replace(IndexedRecord record)
    {
        var id = IdOf(record);
        lock (_lock)
        {
            if (_young.Remove(id, out var former)) _youngBytes -= SizeOf(former);
            else _old.Remove(id, out former);
            if (_youngBytes > host.MemoryBytes / 2) (_old, _young, _youngBytes) = (_young, [], 0);
            _young[id] = record.Entries;
            _youngBytes += SizeOf(record.Entries);
            return former?.Except(record.Entries).ToArray();
        }
    }

    private static ulong IdOf(IndexedRecord record) => XxHash3.HashToUInt64(record.Change.Key.ToStorageKey().Encoded);

    private static int SizeOf(DynamoKey[] entries) =>
        RecordBytes + entries.Sum(entry => EntryBytes + entry.Bytes.Length + entry.Sort.GetValueOrDefault().Bytes.Length);
}
