namespace Dynamo.Backup;

/// <summary>Bounded concurrency. Unlike <see cref="Parallel"/> it starts no thread, so the simulation can replay it.</summary>
internal static class Concurrently
{
    /// <inheritdoc cref="ForEachAsync{T}(IAsyncEnumerable{T}, int, Func{T, Task}, CancellationToken)"/>
    public static Task ForEachAsync<T>(IEnumerable<T> items, int limit, Func<T, Task> action, CancellationToken cancellation) =>
        ForEachAsync(items.ToAsyncEnumerable(), limit, action, cancellation);

    /// <summary>Runs an action for each item. After a failure it starts no more, and throws once the running ones have ended.</summary>
    public static async Task ForEachAsync<T>(IAsyncEnumerable<T> items, int limit, Func<T, Task> action, CancellationToken cancellation)
    {
        var running = new List<Task>(limit);
        try
        {
            await foreach (var item in items.WithCancellation(cancellation))
            {
                cancellation.ThrowIfCancellationRequested();
                running.Add(action(item));
                if (running.Count == limit) await await Task.WhenAny(running);
                if (running.Find(task => task.IsFaulted || task.IsCanceled) is { } failed) await failed;
                running.RemoveAll(task => task.IsCompletedSuccessfully);
            }
            await Task.WhenAll(running);
        }
        finally
        {
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
