namespace Dynamo.Persistence.Store;

/// <summary>
/// Forgets an entry after ten to twenty minutes without use, since Akka does not tell a journal that an actor has
/// stopped. Thread-safe.
/// </summary>
internal sealed class IdleCache<TKey, TValue>(IRecords clock)
    where TKey : notnull
{
    private readonly TimeSpan _period = TimeSpan.FromMinutes(10);
    private readonly Lock _lock = new();
    private Dictionary<TKey, TValue> _recent = [];
    private Dictionary<TKey, TValue> _older = [];
    private TimeSpan _agedAt = clock.Now;

    public TValue GetOrAdd(TKey key, Func<TValue> create)
    {
        lock (_lock)
        {
            var age = clock.Now - _agedAt;
            if (age > _period)
            {
                _older = age > 2 * _period ? [] : _recent;
                _recent = [];
                _agedAt += age;
            }
            if (_recent.TryGetValue(key, out var value)) return value;
            return _recent[key] = _older.Remove(key, out value) ? value : create();
        }
    }
}
