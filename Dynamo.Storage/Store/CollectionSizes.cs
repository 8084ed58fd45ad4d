using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Notices collections that outgrow the tested size. It counts only the items whose token ends in ten zero bits, so that
/// few inserts touch a counter. At a million items, the standard error is 3 %.
/// </summary>
/// <param name="maxItems">Tombstones count too.</param>
internal sealed class CollectionSizes(IRowReader rows, long maxItems)
{
    private const int ItemsPerSample = 1024;
    private const int MaxNamed = 5;

    // By the collection's least possible item.
    private readonly Dictionary<StorageKey, long> _growth = [];

    public static string? WarningOf(StoreState state) => state.LargeCollections.IsEmpty ? null
        : $"the collection {string.Join(" and ", state.LargeCollections)} has outgrown the tested size of a million items: "
            + "split it, for example by month";

    public void Clear() => _growth.Clear();

    /// <param name="growth">1: the store has gained the item; -1: it has lost it.</param>
    public void Note(StorageKey item, int growth)
    {
        if (item.Token.Value % ItemsPerSample != 0) return;
        var collection = item.WithSortKey([0]);
        _growth[collection] = _growth.GetValueOrDefault(collection) + growth;
    }

    public void Stage(RowBatch batch, StoreState state)
    {
        foreach (var (collection, growth) in _growth)
        {
            var (row, name) = (RowKeys.Collection(collection), $"{collection.WithSortKey([])}");
            var samples = Math.Max(0, growth + (rows.Get(Table.Meta, row) is { } stored ? new ByteReader(stored).Count() : 0));
            if (samples == 0)
            {
                batch.Delete(Table.Meta, row);
            }
            else
            {
                batch.Values.Count(samples);
                batch.Put(Table.Meta, row);
            }
            var named = state.LargeCollections;
            if (samples * ItemsPerSample <= maxItems) state.LargeCollections = named.Remove(name);
            else if (!named.Contains(name) && named.Length < MaxNamed) state.LargeCollections = named.Add(name);
        }
    }
}
