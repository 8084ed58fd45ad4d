namespace Dynamo.Client.Indexes;

/// <summary>Runs the background work of an index.</summary>
internal static class IndexLoops
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Repeats each step until the source is cancelled. Any exception but a failure of the cluster ends all loops.
    /// </summary>
    public static Task RunAsync(
        DynamoClient client, IndexHost host, CancellationTokenSource stop, params Func<Task>[] steps) =>
        Task.WhenAll(steps.Select(async step =>
        {
            try
            {
                for (var logged = ""; ; await client.PauseAsync(RetryPause, stop.Token).ConfigureAwait(false))
                {
                    try
                    {
                        await step().ConfigureAwait(false);
                    }
                    catch (DynamoException e)
                    {
                        if (e.Message != logged) host.Retries(logged = e.Message);
                    }
                }
            }
            finally
            {
#pragma warning disable CA1849, MA0042 // Ends the other loops, on this thread.
                stop.Cancel();
#pragma warning restore CA1849, MA0042
            }
        }));
}
