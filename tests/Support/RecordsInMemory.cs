using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Tests.Support;

/// <summary>A snapshot that is a list of records.</summary>
/// <param name="records">By token, then key.</param>
internal sealed class RecordsInMemory(IReadOnlyList<StoredRecord> records) : IStoreSnapshot
{
    public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max)
    {
        var page = new List<StoredRecord>();
        var room = PageRoom.For(max);
        for (var at = PlaceOf(first, after); at < records.Count && records[at].Key.Token.CompareTo(last) <= 0; at++)
        {
            if (!room.TryTake(records[at].Key.Encoded.Length + records[at].Record.Versions.ValueBytes)) break;
            page.Add(records[at]);
        }
        return page;
    }

    public Core.Versioning.Record Read(StorageKey key) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    private int PlaceOf(Token first, StorageKey? after)
    {
        var (low, high) = (0, records.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var key = records[middle].Key;
            var isBefore = key.Token.CompareTo(first) < 0 || (after is { } last && StorageKey.Compare(key, last) <= 0);
            if (isBefore) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
