using Dynamo.Client;
using Dynamo.Core.Ring;

namespace Dynamo.Backup.Restore;

/// <summary>Counts keys, and keeps as many of them as a report names. Thread-safe.</summary>
internal sealed class ReportedKeys
{
    private const int MaxNamed = 10_000;

    private readonly Lock _lock = new();
    private readonly List<StorageKey> _named = [];

    public long Count { get; private set; }

    public void Add(StorageKey key)
    {
        lock (_lock)
        {
            Count++;
            if (_named.Count < MaxNamed) _named.Add(key);
        }
    }

    public IReadOnlyList<DynamoKey> Sorted()
    {
        lock (_lock) return [.. _named.OrderBy(key => key.ToString(), StringComparer.Ordinal).Select(DynamoKey.Of)];
    }
}
