namespace Dynamo.Core.Requests;

/// <summary>An item of a <see cref="IndexedSet{T}"/>.</summary>
internal abstract class Indexed
{
    internal int Index { get; set; }
}

/// <summary>The requests under way. Each knows its index here, so that none is looked for. Not thread-safe.</summary>
internal sealed class IndexedSet<T>
    where T : Indexed
{
    private readonly List<T> _all = [];

    public int Count => _all.Count;

    /// <summary>From the last to the first: the one in hand may be removed meanwhile.</summary>
    public IEnumerable<T> All
    {
        get
        {
            for (var i = _all.Count - 1; i >= 0; i--) yield return _all[i];
        }
    }

    public bool Contains(T item) => item.Index < _all.Count && ReferenceEquals(_all[item.Index], item);

    /// <param name="item">In no other set.</param>
    public void Add(T item)
    {
        item.Index = _all.Count;
        _all.Add(item);
    }

    public void Remove(T item)
    {
        if (!Contains(item)) return;
        var last = _all[^1];
        (_all[item.Index], last.Index) = (last, item.Index);
        _all.RemoveAt(_all.Count - 1);
    }
}
