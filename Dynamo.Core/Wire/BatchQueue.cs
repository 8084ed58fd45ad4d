using System.Collections.Immutable;

namespace Dynamo.Core.Wire;

/// <summary>Takes items one by one, and gives them back in order, as batches of bounded size. Not thread-safe.</summary>
/// <param name="maxBytes">Bound of a batch. A larger item goes alone.</param>
public sealed class BatchQueue<T>(long maxBytes)
{
    // Where the full batches end. The last batch takes items while it has room.
    private readonly Queue<int> _ends = [];
    private ByteBudget _room = new(maxBytes);
    private T[] _items = new T[4];
    private int _added;
    private int _taken;

    public int Count => _added - _taken;

    /// <summary>The waiting items, the oldest first.</summary>
    public T this[int index] => _items.AsSpan(_taken.._added)[index];

    public void Add(T item, int bytes)
    {
        while (!_room.TryTake(bytes))
        {
            _ends.Enqueue(_added);
            _room = new ByteBudget(maxBytes);
        }
        if (_added == _items.Length) Array.Resize(ref _items, _added * 2);
        // As a span, for the reason that Arrays gives.
        _items.AsSpan()[_added++] = item;
    }

    /// <summary>Takes as many items as fit, and at least one if there is one. Their memory is released when the queue is empty.</summary>
    public ImmutableArray<T> Take()
    {
        var end = _ends.TryDequeue(out var full) ? full : _added;
        var batch = ImmutableArray.Create(_items.AsSpan(_taken..end));
        _taken = end;
        if (Count > 0) return batch;
        _items.AsSpan(.._added).Clear();
        (_added, _taken, _room) = (0, 0, new ByteBudget(maxBytes));
        return batch;
    }
}
