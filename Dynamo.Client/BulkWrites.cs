using System.Diagnostics.CodeAnalysis;
using Dynamo.Client.Bulk;
using Dynamo.Client.Timing;

namespace Dynamo.Client;

/// <summary>Writes a stream of any length at the cluster's pace, within bounded memory.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
public static class BulkWrites
{
    /// <summary>Sends the writes in sorted pages, but those of one key in order, and retries through overloads.</summary>
    /// <remarks>
    /// The writes are not atomic. After an exception, it is safe to run the stream again. An attempt that got no response
    /// may take effect after the key's later writes: see <see cref="BulkOptions.OnInDoubt"/>.
    /// </remarks>
    /// <param name="client">The client.</param>
    /// <param name="writes">Read only as fast as they are stored.</param>
    /// <param name="options">Limits and callbacks.</param>
    /// <param name="cancellation">Stops the call. Writes in flight may still take effect.</param>
    /// <exception cref="DynamoException">
    /// A write was still failing after <see cref="BulkOptions.RetryFor"/>, or was rejected without a callback for that.
    /// </exception>
    public static async Task<BulkProgress> WriteAllAsync(
        this IDynamoClient client, IAsyncEnumerable<BulkWrite> writes, BulkOptions? options = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(writes);
        options ??= new();
        if (options.MaxInFlight < 1)
            throw new ArgumentOutOfRangeException(nameof(options), options.MaxInFlight, "MaxInFlight must be at least 1");
        var writer = new BulkWriter<TakenWrite>(
            client.Clock, write => (write.Copy.Key, write.Copy.Value.Length), (write, doubt) => WriteAsync(write.Copy, doubt))
        {
            MaxInFlight = options.MaxInFlightOf(client),
            Pages = client.Undecorated is { } own ? (own, write => write.Copy) : null,
            Check = write => client.Undecorated?.RefusalOf(write.Copy.Key, write.Copy.Value.Length),
            MaxRejections = options.OnFailure is null ? 1 : int.MaxValue,
            RetryFor = options.RetryFor,
        };
        var done = default(BulkProgress);
        var taken = writes.Select(write => new TakenWrite(write, write.WithOwnValue()));
        await writer.RunAsync(taken, (write, outcome) => Report(write.Given, outcome), cancellation).ConfigureAwait(false);
        return done;

        Task WriteAsync(BulkWrite write, Doubt doubt)
        {
            var settings = (write.Settings ?? RequestSettings.Default).Notifying(doubt.Raise);
            if (!write.IsRemove) return client.OverwriteAsync(write.Key, write.Value, settings, cancellation);
            return doubt.IsRaised
                ? new Conflicts(client.Clock, cancellation).RunAsync(() => DeleteAgainAsync(write.Key, settings))
                : client.RemoveAsync(write.Key, settings, cancellation);
        }

        // RemoveAsync would be content to read the tombstone that the failed attempt has left on one replica.
        async Task<PutResult> DeleteAgainAsync(DynamoKey key, RequestSettings settings)
        {
            var got = await client.GetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
            var removing = RequestSettings.Removing(settings, got);
            return await client.DeleteAsync(key, got.Context, removing, cancellation).ConfigureAwait(false);
        }

        void Report(BulkWrite write, BulkOutcome outcome)
        {
            if (outcome.IsInDoubt) options.OnInDoubt?.Invoke(write);
            if (outcome.Rejection is { } rejection) (options.OnFailure ?? throw rejection)(write, rejection);
            done = done.After(outcome);
            options.OnProgress?.Invoke(done);
        }
    }

    /// <inheritdoc cref="WriteAllAsync(IDynamoClient, IAsyncEnumerable{BulkWrite}, BulkOptions, CancellationToken)"/>
    public static Task<BulkProgress> WriteAllAsync(
        this IDynamoClient client, IEnumerable<BulkWrite> writes, BulkOptions? options = null,
        CancellationToken cancellation = default) =>
        client.WriteAllAsync(NotNull.Of(writes).ToAsyncEnumerable(), options, cancellation);

    // A write waits for its page, and meanwhile the stream may reuse its buffer.
    private sealed record TakenWrite(BulkWrite Given, BulkWrite Copy);
}
