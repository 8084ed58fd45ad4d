namespace Dynamo.Client;

/// <summary>Repeats a read and its write after another writer was first.</summary>
internal static class Conflicts
{
    public const int MaxTries = 20;

    public static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    private const int MaxDoublings = 8;

    /// <summary>The pause is drawn anew each time, so that two writers do not meet again and again.</summary>
    /// <param name="clock">The client's clock.</param>
    /// <param name="tries">The tries so far, from 1.</param>
    /// <param name="cancellation">Ends the pause.</param>
    public static Task BackOffAsync(ClientClock clock, int tries, CancellationToken cancellation) =>
        clock.PauseAsync(FirstPause * Math.Pow(2, Math.Min(tries, MaxDoublings) * ClientClock.Jitter), cancellation);

    /// <summary>For a write without a condition, which meets a conflict only in a linearizable bucket.</summary>
    /// <param name="clock">The client's clock.</param>
    /// <param name="readAndWrite">Makes one try.</param>
    /// <param name="cancellation">Ends the tries.</param>
    public static async Task<T> RetryAsync<T>(ClientClock clock, Func<Task<T>> readAndWrite, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await readAndWrite().ConfigureAwait(false);
            }
            catch (DynamoConditionException) when (tries < MaxTries)
            {
                await BackOffAsync(clock, tries, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Like <see cref="RetryAsync"/>, for a try that returns its failure.</summary>
    /// <param name="clock">The client's clock.</param>
    /// <param name="readAndWrite">Makes one try.</param>
    /// <param name="isConflict">Whether another writer was first in a try.</param>
    /// <param name="cancellation">Ends the tries.</param>
    public static async Task<T> RetryWhileAsync<T>(
        ClientClock clock, Func<Task<T>> readAndWrite, Func<T, bool> isConflict, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            var result = await readAndWrite().ConfigureAwait(false);
            if (!isConflict(result) || tries == MaxTries) return result;
            await BackOffAsync(clock, tries, cancellation).ConfigureAwait(false);
        }
    }
}
