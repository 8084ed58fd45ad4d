using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Dynamo.Client.Timing;

namespace Dynamo.Client.Bulk;

/// <summary>
/// Bounded concurrency in the order of completion; <see cref="RequestWindow{T}"/> keeps the order of the input. Unlike
/// <see cref="Parallel"/> it starts no thread, so the simulation can replay it. After a failure it starts no more
/// actions, and throws once the running ones have ended.
/// </summary>
internal static class Concurrently
{
    private static readonly UnboundedChannelOptions Inline =
        new() { SingleReader = true, AllowSynchronousContinuations = true };

    /// <summary>Yields each result when its action ends. A slow consumer holds up the next actions.</summary>
    /// <param name="items">Read only while there is room for an action.</param>
    /// <param name="limit">The actions that run at once.</param>
    /// <param name="action">Its token is cancelled by a failure, and when the consumer stops early.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public static async IAsyncEnumerable<TResult> SelectAsync<T, TResult>(
        IAsyncEnumerable<T> items, int limit, Func<T, CancellationToken, Task<TResult>> action,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var ended = Channel.CreateUnbounded<Task<TResult>>(Inline);
        Action<Task<TResult>> report = task => ended.Writer.TryWrite(task);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = 0;
        try
        {
            await foreach (var item in items.WithCancellation(stop.Token).ConfigureAwait(false))
            {
                stop.Token.ThrowIfCancellationRequested();
                _ = action(item, stop.Token).ContinueWith(
                    report, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
                running++;
                while (running >= limit || ended.Reader.TryPeek(out _))
                    yield return await NextAsync().ConfigureAwait(false);
            }
            while (running > 0) yield return await NextAsync().ConfigureAwait(false);
        }
        finally
        {
            stop.CancelInline();
            while (running > 0)
                await ((Task)NextAsync().AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async ValueTask<TResult> NextAsync()
        {
            var task = await ended.Reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            running--;
            return await task.ConfigureAwait(false);
        }
    }

    /// <summary>Collects the results in the order of the items.</summary>
    public static async Task<TResult[]> MapAsync<T, TResult>(
        IEnumerable<T> items, int limit, Func<T, CancellationToken, Task<TResult>> action, CancellationToken cancellation)
    {
        T[] all = [.. items];
        var results = new TResult[all.Length];
        var stored = SelectAsync(
            AsyncEnumerable.Range(0, all.Length), limit,
            async (i, token) => results[i] = await action(all[i], token).ConfigureAwait(false), cancellation);
        await stored.CountAsync(cancellation).ConfigureAwait(false);
        return results;
    }

    /// <inheritdoc cref="ForEachAsync{T}(IAsyncEnumerable{T}, int, Func{T, Task}, CancellationToken)"/>
    public static Task ForEachAsync<T>(
        IEnumerable<T> items, int limit, Func<T, Task> action, CancellationToken cancellation) =>
        ForEachAsync(items.ToAsyncEnumerable(), limit, action, cancellation);

    /// <summary>Runs an action for each item. A failure does not cancel the running actions.</summary>
    public static async Task ForEachAsync<T>(
        IAsyncEnumerable<T> items, int limit, Func<T, Task> action, CancellationToken cancellation)
    {
        await SelectAsync(items, limit, RunAsync, cancellation).LongCountAsync(cancellation).ConfigureAwait(false);

        async Task<bool> RunAsync(T item, CancellationToken _)
        {
            await action(item).ConfigureAwait(false);
            return true;
        }
    }
}
