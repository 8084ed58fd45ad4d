namespace Dynamo.Client;

/// <summary>Retries with backoff, so that a long job outlasts a node failure or an overload.</summary>
/// <param name="limit">No attempt starts later than this after the first.</param>
/// <param name="cancellation">Ends the retries.</param>
internal sealed class Retry(TimeSpan limit, CancellationToken cancellation)
{
    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, Func<DynamoException, bool>? isFinal = null)
    {
        var deadline = Environment.TickCount64 + limit.TotalMilliseconds;
        for (var pauseMs = 50; ; pauseMs = Math.Min(2 * pauseMs, 2000))
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (DynamoException e)
                when (IsTransient(e) && isFinal?.Invoke(e) != true && Environment.TickCount64 + pauseMs < deadline)
            {
                await Task.Delay(Random.Shared.Next(pauseMs / 2, pauseMs), cancellation).ConfigureAwait(false);
            }
        }
    }

    public static bool IsTransient(DynamoException error) =>
        error is DynamoUnavailableException or DynamoQuorumException or DynamoOverloadedException;
}
