namespace Dynamo.Client.Indexes;

/// <summary>
/// The callers that wait for a follower to catch up. Only an enumeration that begins after a call is sure to have the caller's
/// writes at its first caught-up page. Thread-safe.
/// </summary>
internal sealed class AskedRounds
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _asked;
    private List<TaskCompletionSource> _running = [];

    /// <summary>Some caller waits for a new enumeration.</summary>
    public bool IsAsked => Volatile.Read(ref _asked) is not null;

    public Task NextAsync()
    {
        lock (_lock) return (_asked ??= new()).Task;
    }

    /// <summary>Call before the first poll of an enumeration.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            if (_asked is not null) _running.Add(_asked);
            _asked = null;
        }
    }

    public void CaughtUp()
    {
        List<TaskCompletionSource> ended;
        lock (_lock)
        {
            if (_running.Count == 0) return;
            (ended, _running) = (_running, []);
        }
        foreach (var round in ended) round.SetResult();
    }
}
