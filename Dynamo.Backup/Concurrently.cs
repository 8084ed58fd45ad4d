namespace Dynamo.Backup;

internal static class Concurrently
{
    /// <summary>Runs an action for each item, a limited number at once. The first failure starts no further one.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> items, int limit, CancellationToken cancellation, Func<T, Task> action) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = limit, CancellationToken = cancellation },
            async (item, _) => await action(item));
}
