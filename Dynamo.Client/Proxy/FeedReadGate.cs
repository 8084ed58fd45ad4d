using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Lets the consumers of one client read from a member two at a time. They ask for a change at the same moment, and their
/// responses together would fill the connection that the client's writes need too.
/// </summary>
internal sealed class FeedReadGate
{
    // A SemaphoreSlim would continue on the thread pool, which the simulation cannot replay.
    private readonly Queue<TaskCompletionSource> _waiting = [];
    private int _free = 2;
    private int _timeouts;

    /// <returns>Null: the member did not respond to this read, or to one that it waited for.</returns>
    public async Task<IWireMessage?> RunAsync(Func<Task<IWireMessage?>> read, CancellationToken stop)
    {
        var timeouts = Volatile.Read(ref _timeouts);
        await EnterAsync(stop).ConfigureAwait(false);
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

    private async Task EnterAsync(CancellationToken stop)
    {
        var turn = new TaskCompletionSource();
        lock (_waiting)
        {
            if (_free-- > 0) return;
            _waiting.Enqueue(turn);
        }
        using (stop.Register(() => turn.TrySetCanceled(stop))) await turn.Task.ConfigureAwait(false);
    }

    private TaskCompletionSource? NextOrFree()
    {
        lock (_waiting) return _free++ < 0 ? _waiting.Dequeue() : null;
    }
}
