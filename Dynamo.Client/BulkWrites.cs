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
        var writer = new BulkWriter<BulkWrite>(
            write => (write.Key, write.Value.Length),
            write => write.IsRemove
                ? client.RemoveAsync(write.Key, write.Settings, cancellation)
                : client.OverwriteAsync(write.Key, write.Value, write.Settings, cancellation))
        {
            MaxInFlight = options.MaxInFlight,
            RetryFor = options.RetryFor,
            Yields = client is not DynamoClient { UsesThreadPool: false },
        };
        var done = default(BulkProgress);
        await writer.RunAsync(writes, Report, cancellation).ConfigureAwait(false);
        return done;

        void Report(BulkWrite write, DynamoException? error)
        {
            if (error is not null && (Retry.IsTransient(error) || options.OnFailure is null)) throw error;
            if (error is not null) options.OnFailure?.Invoke(write, error);
            done = error is null ? new(done.Written + 1, done.Failed) : new(done.Written, done.Failed + 1);
            options.OnProgress?.Invoke(done);
        }
    }
}
