using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Dynamo.Core.Wire;

/// <summary>Takes items one by one and returns them in order, in batches of bounded size. Not thread-safe.</summary>
/// <param name="maxBytes">Max size of a batch. A larger item goes alone.</param>
internal sealed class BatchQueue<T>(long maxBytes)
{
    private readonly List<T> _items = [];
    private readonly List<int> _sizes = [];

    public int Count => _items.Count;

    /// <summary>The queued items, oldest first.</summary>
    public T this[int index] => _items[index];

    public void Add(T item, int bytes)
    {
        _items.Add(item);
        _sizes.Add(bytes);
    }

    /// <summary>Takes as many items as fit, and at least one unless the queue is empty.</summary>
    public ImmutableArray<T> Take()
    {
        var (count, room) = (0, new ByteBudget(maxBytes));
        while (count < Count && room.TryTake(_sizes[count])) count++;
        var batch = ImmutableArray.Create(CollectionsMarshal.AsSpan(_items)[..count]);
        _items.RemoveRange(0, count);
        _sizes.RemoveRange(0, count);
        return batch;
    }
}
