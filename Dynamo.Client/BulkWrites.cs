namespace Dynamo.Client;

/// <summary>Writes a stream of any length at the cluster's pace, within bounded memory.</summary>
public static class BulkWrites
{
    /// <summary>Runs the writes concurrently, but those of one key in order, and retries through overloads.</summary>
    /// <remarks>The writes are not atomic. After an exception, it is safe to run the stream again.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="writes">Read only as fast as they are stored. Adapt a list with <c>ToAsyncEnumerable()</c>.</param>
    /// <param name="options">Limits and callbacks.</param>
    /// <param name="cancellation">Stops the call. Writes in flight may still take effect.</param>
    /// <exception cref="DynamoException">
    /// A write was still failing after <see cref="BulkOptions.RetryFor"/>, or was rejected without a callback for that.
    /// </exception>
    public static async Task<BulkProgress> WriteAllAsync(
        this IDynamoClient client, IAsyncEnumerable<BulkWrite> writes, BulkOptions? options = null,
        CancellationToken cancellation = default)
    {
        options ??= new();
        if (options.MaxInFlight < 1)
            throw new ArgumentOutOfRangeException(nameof(options), options.MaxInFlight, "MaxInFlight must be at least 1");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (retry, done) = (new Retry(options.RetryFor, stop.Token), default(BulkProgress));
        var window = new WriteWindow<(BulkWrite Write, DynamoException? Error)>(options.MaxInFlight, ended =>
        {
            if (ended.Error is { } error) (options.OnFailure ?? throw error)(ended.Write, error);
            done = ended.Error is null ? new(done.Written + 1, done.Failed) : new(done.Written, done.Failed + 1);
            options.OnProgress?.Invoke(done);
        });
        try
        {
            await foreach (var write in writes.WithCancellation(cancellation).ConfigureAwait(false))
                await window.AddAsync(write.Key, write.Value.Length, () => RunAsync(write)).ConfigureAwait(false);
            await window.DrainAsync().ConfigureAwait(false);
            return done;
        }
        finally
        {
            // No retry may outlive the call, or it could replace the caller's later writes.
            await stop.CancelAsync().ConfigureAwait(false);
            await window.Idle.ConfigureAwait(false);
        }

        async Task<(BulkWrite, DynamoException?)> RunAsync(BulkWrite write)
        {
            try
            {
                Task running = write.IsRemove
                    ? retry.RunAsync(() => client.RemoveAsync(write.Key, write.Settings, cancellation))
                    : retry.RunAsync(() => client.OverwriteAsync(write.Key, write.Value, write.Settings, cancellation));
                await running.ConfigureAwait(false);
                return (write, null);
            }
            catch (DynamoException e) when (!Retry.IsTransient(e))
            {
                return (write, e);
            }
        }
    }
}
