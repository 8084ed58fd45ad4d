using System.Collections;

namespace Dynamo.Core.Requests;

/// <summary>What the events of requests ask for, in order.</summary>
public sealed class Effects : IReadOnlyList<Effect>
{
    // .NET checks the type of each object that an array takes, but not of a struct: that would take longer than most decisions.
    private Added[] _items = new Added[4];

    public int Count { get; private set; }

    public Effect this[int index] => _items.AsSpan(0, Count)[index].Effect;

    public void Add(Effect effect)
    {
        if (Count == _items.Length) Array.Resize(ref _items, Count * 2);
        _items[Count++] = new Added(effect);
    }

    // One by one: there are one or two.
    public void Clear()
    {
        while (Count > 0) _items[--Count] = default;
    }

    public IEnumerator<Effect> GetEnumerator() => _items.Take(Count).Select(item => item.Effect).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private readonly record struct Added(Effect Effect);
}
