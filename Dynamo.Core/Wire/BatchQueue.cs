using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Dynamo.Core.Wire;

/// <summary>Takes items one by one, and gives them back in order, as batches of bounded size. Not thread-safe.</summary>
/// <param name="maxBytes">Bound of a batch. A larger item goes alone.</param>
public sealed class BatchQueue<T>(long maxBytes)
{
    private readonly List<Sized> _items = [];
    private int _taken;

    public int Count => _items.Count - _taken;

    /// <summary>The waiting items, the oldest first.</summary>
    public T this[int index] => _items[_taken + index].Item;

    public void Add(T item, int bytes) => _items.Add(new Sized(item, bytes));

    /// <summary>Takes as many items as fit, and at least one if there is one. Their memory is released when the queue is empty.</summary>
    public ImmutableArray<T> Take()
    {
        var waiting = CollectionsMarshal.AsSpan(_items)[_taken..];
        var (count, room) = (0, new ByteBudget(maxBytes));
        while (count < waiting.Length && room.TryTake(waiting[count].Bytes)) count++;
        var batch = Arrays.New(count, out Span<T> places);
        for (var i = 0; i < places.Length; i++) places[i] = waiting[i].Item;
        _taken += count;
        if (Count > 0) return batch;
        _items.Clear();
        _taken = 0;
        return batch;
    }

    private readonly record struct Sized(T Item, int Bytes);
}
