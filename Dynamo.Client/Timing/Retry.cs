namespace Dynamo.Client.Timing;

/// <summary>Retries with exponential backoff and jitter, so that a job outlasts a node failure or an overload.</summary>
/// <param name="clock">The client's clock.</param>
/// <param name="cancellation">Ends the retries.</param>
internal sealed class Retry(ClientClock clock, CancellationToken cancellation)
{
    /// <summary>The longest pause after one failure. It doubles with each further one.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(50);

    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>No attempt starts later than this after the first. The default is no limit.</summary>
    public TimeSpan Limit { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Includes the first attempt. The default is no limit.</summary>
    public long MaxAttempts { get; init; } = long.MaxValue;

    /// <summary>Also retries a failed condition, for attempts that read the key before they write it.</summary>
    public bool RetriesConflicts { get; init; }

    /// <summary>Receives each failure that is retried.</summary>
    public Action<DynamoException>? OnRetry { get; init; }

    /// <param name="attempt">Makes one attempt.</param>
    /// <param name="isFinal">Picks the transient failures that must not be retried.</param>
    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, Func<DynamoException, bool>? isFinal = null)
    {
        var began = clock.Now;
        for (var failures = 1L; ; failures++)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (DynamoException e) when (MayRetry(e, failures, clock.Now - began) && isFinal?.Invoke(e) != true)
            {
                OnRetry?.Invoke(e);
                await BackOffAsync(failures).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<Task> attempt, Func<DynamoException, bool>? isFinal = null) => RunAsync(
        async () =>
        {
            await attempt().ConfigureAwait(false);
            return true;
        },
        isFinal);

    /// <summary>The pause after so many failures in a row, from 1.</summary>
    public Task BackOffAsync(long failures) =>
        clock.PauseAsync(LongestPause(failures) * (0.5 + (ClientClock.Jitter / 2)), cancellation);

    private TimeSpan LongestPause(long failures) => FirstPause * Math.Min(Math.Pow(2, failures - 1), MaxPause / FirstPause);

    private bool MayRetry(DynamoException error, long failures, TimeSpan elapsed)
    {
        var isRetryable = error.IsTransient || (RetriesConflicts && error is DynamoConditionException);
        var hasTime = Limit == Timeout.InfiniteTimeSpan || elapsed + LongestPause(failures) < Limit;
        return isRetryable && hasTime && failures < MaxAttempts;
    }
}
