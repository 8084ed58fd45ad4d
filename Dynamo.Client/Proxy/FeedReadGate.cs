using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Lets the consumers of one client read from a member two at a time. They ask for a change at the same moment, and their
/// responses together would fill the connection that the client's writes need too.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class FeedReadGate
{
    private readonly SemaphoreSlim _slots = new(2);
    private int _timeouts;

    /// <returns>Null: the member did not respond to this read, or to one that it waited for.</returns>
    public async Task<IWireMessage?> RunAsync(Func<Task<IWireMessage?>> read, CancellationToken stop)
    {
        var timeouts = Volatile.Read(ref _timeouts);
        await _slots.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (Volatile.Read(ref _timeouts) != timeouts) return null;
            var response = await read().ConfigureAwait(false);
            if (response is null) Interlocked.Increment(ref _timeouts);
            return response;
        }
        finally
        {
            _slots.Release();
        }
    }
}
