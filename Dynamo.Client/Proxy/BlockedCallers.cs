namespace Dynamo.Client.Proxy;

/// <summary>
/// The blocked threads that wait for operations on one key. They complete the calls of the running operation, so that no
/// wait for a turn depends on the thread pool. Thread-safe.
/// </summary>
internal sealed class BlockedCallers
{
    // Also the lock of _pooled.
    private readonly List<BlockedCaller> _callers = [];

    // The latest call that was left to the thread pool.
    private Call? _pooled;

    /// <param name="caller">Null: the operation's caller does not block.</param>
    public void Add(BlockedCaller? caller)
    {
        if (caller is null) return;
        lock (_callers)
        {
            _callers.Add(caller);
            // The pool may have no thread left for it. Completing a call twice is harmless.
            if (_pooled is { IsOver: false } call) caller.TryPost(call.Complete);
        }
    }

    /// <inheritdoc cref="Add"/>
    public void Remove(BlockedCaller? caller)
    {
        if (caller is null) return;
        lock (_callers) _callers.Remove(caller);
    }

    /// <returns>False: the thread pool must complete the call.</returns>
    public bool TryPost(Call call)
    {
        lock (_callers)
        {
            foreach (var caller in _callers)
            {
                if (caller.TryPost(call.Complete)) return true;
            }
            _pooled = call;
            return false;
        }
    }
}
