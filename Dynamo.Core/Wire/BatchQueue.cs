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

    // Items that came together to an empty queue. If no others follow, they are the batch as they are.
    private ImmutableArray<T> _together = [];

    public int Count => _added - _taken + _together.Length;

    /// <summary>The waiting items, the oldest first.</summary>
    public T this[int index] => _together.IsEmpty ? _items.AsSpan(_taken.._added)[index] : _together[index];

    public void Add(T item, int bytes)
    {
        if (!_together.IsEmpty || _added == _items.Length || !_room.TryTake(bytes)) MakeRoom(1, bytes);
        // As a span, for the reason that Arrays gives.
        _items.AsSpan()[_added++] = item;
    }

    /// <summary>Adds items that stay in one batch. For the bound they count as one item.</summary>
    /// <param name="items">At least one.</param>
    public void Add(ImmutableArray<T> items, int bytes)
    {
        if (Count == 0 && _room.TryTake(bytes))
        {
            _together = items;
            return;
        }
        MakeRoom(items.Length, bytes);
        Append(items);
    }

    /// <summary>Takes as many items as fit, and at least one if there is one. Their memory is released when the queue is empty.</summary>
    public ImmutableArray<T> Take()
    {
        if (_together is { IsEmpty: false } together)
        {
            (_together, _room) = ([], new ByteBudget(maxBytes));
            return together;
        }
        var end = _ends.TryDequeue(out var full) ? full : _added;
        var batch = ImmutableArray.Create(_items.AsSpan(_taken..end));
        _taken = end;
        if (Count > 0) return batch;
        _items.AsSpan(.._added).Clear();
        (_added, _taken, _room) = (0, 0, new ByteBudget(maxBytes));
        return batch;
    }

    private void MakeRoom(int items, int bytes)
    {
        if (Count + items + _taken > _items.Length) Array.Resize(ref _items, 2 * (Count + items + _taken));
        if (!_together.IsEmpty)
        {
            Append(_together);
            _together = [];
        }
        while (!_room.TryTake(bytes))
        {
            _ends.Enqueue(_added);
            _room = new ByteBudget(maxBytes);
        }
    }

    private void Append(ImmutableArray<T> items)
    {
        items.AsSpan().CopyTo(_items.AsSpan(_added));
        _added += items.Length;
    }
}
