using System.Runtime.InteropServices;

namespace Dynamo.Core.Measurement;

/// <summary>
/// The items with the highest values, in bounded memory. With <see cref="Add"/> it is a Space-Saving sketch that evicts
/// half of its entries at a time: an item with more than 2 / capacity of the total is never lost. Not thread-safe.
/// </summary>
internal sealed class Ranking<T>(int capacity)
    where T : notnull
{
    private readonly Dictionary<T, (long Value, long Missed)> _entries = [];

    /// <summary>No evicted item had a higher value.</summary>
    public long Floor { get; private set; }

    /// <summary>A value lacks what was added before the item's last eviction.</summary>
    public IEnumerable<Ranked<T>> Items => _entries.Select(entry => new Ranked<T>(entry.Key, entry.Value.Value));

    /// <summary>Ranks by sum.</summary>
    public void Add(T item, long amount)
    {
        if (amount == 0) return;
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, item, out var isKnown);
        entry = (entry.Value + amount, isKnown ? entry.Missed : Floor);
        EvictIfFull();
    }

    /// <summary>Ranks by maximum.</summary>
    public void Raise(T item, long value)
    {
        if (value <= Floor) return;
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, item, out _);
        entry.Value = Math.Max(entry.Value, value);
        EvictIfFull();
    }

    private void EvictIfFull()
    {
        if (_entries.Count < capacity) return;
        var (items, bounds) =
            (_entries.Keys.ToArray(), _entries.Values.Select(entry => entry.Value + entry.Missed).ToArray());
        Array.Sort(bounds, items);
        foreach (var item in items.AsSpan(0, capacity / 2)) _entries.Remove(item);
        Floor = bounds[(capacity / 2) - 1];
    }
}
