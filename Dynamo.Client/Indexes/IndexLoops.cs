using Dynamo.Client.Timing;

namespace Dynamo.Client.Indexes;

/// <summary>Runs the background work of an index.</summary>
internal static class IndexLoops
{
    private const long IntervalMs = 1000;

    /// <summary>
    /// Repeats each step until the source is cancelled. Any exception but a failure of the cluster ends all loops.
    /// </summary>
    public static Task RunAsync(
        DynamoClient client, IndexHost host, CancellationTokenSource stop, params Func<Task>[] steps) =>
        Task.WhenAll(steps.Select(step => RepeatAsync(client, host, stop, step)));

    private static async Task RepeatAsync(DynamoClient client, IndexHost host, CancellationTokenSource stop, Func<Task> step)
    {
        var logged = "";
        var retry = new Retry(client.Clock, stop.Token) { OnRetry = Log };
        try
        {
            while (true)
            {
                try
                {
                    await retry.RunAsync(step).ConfigureAwait(false);
                }
                catch (DynamoException refusal)
                {
                    // An operator can end a refusal, such as that of a bucket without a feed.
                    Log(refusal);
                }
                // All loops wake together, so that their writes share commits.
                var pause = TimeSpan.FromMilliseconds(IntervalMs - (client.WallMs % IntervalMs));
                await client.PauseAsync(pause, stop.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            stop.CancelInline();
        }

        void Log(DynamoException error)
        {
            if (error.Message != logged) host.Retries(logged = error.Message);
        }
    }
}
