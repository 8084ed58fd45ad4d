namespace Dynamo.Client;

/// <summary>Runs operations on the same key one after the other. Thread-safe.</summary>
internal sealed class KeyTurns(Func<TimeSpan, CancellationToken, Task> pause)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<DynamoKey, Task> _last = [];

    /// <param name="key">The key.</param>
    /// <param name="operation">Must observe the cancellation itself.</param>
    /// <param name="maxWait">After this time the operation starts out of turn.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<T> RunAsync<T>(DynamoKey key, Func<Task<T>> operation, TimeSpan maxWait, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource();
        Task? previous;
        lock (_gate)
        {
            _last.Remove(key, out previous);
            _last.Add(key, done.Task);
        }
        try
        {
            if (previous is not null) await Task.WhenAny(previous, pause(maxWait, cancellation)).ConfigureAwait(false);
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                if (_last.GetValueOrDefault(key) == done.Task) _last.Remove(key);
            done.SetResult();
        }
    }
}
