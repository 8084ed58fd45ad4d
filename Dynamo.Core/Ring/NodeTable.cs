using System.Runtime.CompilerServices;

namespace Dynamo.Core.Ring;

/// <summary>Something for each node, where every request looks for it. Not thread-safe.</summary>
/// <remarks>A ring gives the same few names again and again. These are recognised by their references, without hashing and comparing their letters.</remarks>
internal sealed class NodeTable<T>
    where T : class
{
    private const int Remembered = 4;
    private readonly Dictionary<NodeId, T> _all = [];
    private Recent _recent;
    private uint _misses;

    public Dictionary<NodeId, T>.ValueCollection Values => _all.Values;

    public Dictionary<NodeId, T>.Enumerator GetEnumerator() => _all.GetEnumerator();

    /// <returns>Null: there is nothing for the node.</returns>
    public T? Find(NodeId node)
    {
        foreach (ref readonly var recent in _recent)
            if (ReferenceEquals(recent.Name, node.Name)) return recent.Item;
        return LookUp(node);
    }

    /// <param name="node">Not here yet.</param>
    public T Add(NodeId node, T item)
    {
        _all.Add(node, item);
        return item;
    }

    public void Remove(NodeId node)
    {
        _all.Remove(node);
        _recent = default;
    }

    private T? LookUp(NodeId node)
    {
        if (_all.TryGetValue(node, out var item)) _recent[(int)(_misses++ % Remembered)] = (node.Name, item);
        return item;
    }

    [InlineArray(Remembered)]
    private struct Recent
    {
        private (string? Name, T? Item) _first;
    }
}
