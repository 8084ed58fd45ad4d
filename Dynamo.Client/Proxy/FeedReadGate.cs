using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Lets the consumers of one client read from a member two at a time. They ask for a change at the same moment, and their
/// responses together would fill the connection that the client's writes need too. The parties that wait take turns.
/// </summary>
internal sealed class FeedReadGate
{
    // A SemaphoreSlim would continue on the thread pool, which the simulation cannot replay.
    private readonly Dictionary<object, Queue<TaskCompletionSource>> _waiting = [];
    private readonly Queue<object> _turns = [];
    private int _free = 2;
    private int _timeouts;

    /// <returns>Null: the member did not respond to this read, or to one that it waited for.</returns>
    public async Task<IWireMessage?> RunAsync(object? party, Func<Task<IWireMessage?>> read, CancellationToken stop)
    {
        var timeouts = Volatile.Read(ref _timeouts);
        await EnterAsync(party ?? this, stop).ConfigureAwait(false);
        try
        {
            if (Volatile.Read(ref _timeouts) != timeouts) return null;
            var response = await read().ConfigureAwait(false);
            if (response is null) Interlocked.Increment(ref _timeouts);
            return response;
        }
        finally
        {
            while (NextOrFree() is { } next)
                if (next.TrySetResult()) break;
        }
    }

    private async Task EnterAsync(object party, CancellationToken stop)
    {
        var turn = new TaskCompletionSource();
        lock (_waiting)
        {
            if (_free-- > 0) return;
            if (!_waiting.TryGetValue(party, out var queue))
            {
                _waiting[party] = queue = [];
                _turns.Enqueue(party);
            }
            queue.Enqueue(turn);
        }
        using (stop.Register(() => turn.TrySetCanceled(stop))) await turn.Task.ConfigureAwait(false);
    }

    private TaskCompletionSource? NextOrFree()
    {
        lock (_waiting)
        {
            if (_free++ >= 0) return null;
            var party = _turns.Dequeue();
            var queue = _waiting[party];
            if (queue.Count > 1) _turns.Enqueue(party);
            else _waiting.Remove(party);
            return queue.Dequeue();
        }
    }
}
