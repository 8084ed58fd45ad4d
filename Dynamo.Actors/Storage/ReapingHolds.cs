using System.Collections.Concurrent;

namespace Dynamo.Actors.Storage;

/// <summary>
/// The backups that have begun to read hints, and still lack this node's snapshot. One of them may have read a value whose
/// tombstone it needs from that snapshot. Thread-safe.
/// </summary>
internal sealed class ReapingHolds
{
    private readonly ConcurrentDictionary<ulong, bool> _backups = [];

    public bool IsAny => !_backups.IsEmpty;

    public bool Has(ulong backup) => _backups.ContainsKey(backup);

    public void Add(ulong backup) => _backups[backup] = true;

    public void Remove(ulong backup) => _backups.TryRemove(backup, out _);

    public void Clear() => _backups.Clear();
}
