using Dynamo.Client.Bulk;

namespace Dynamo.Client;

/// <summary>Reads of many keys in one call.</summary>
public static class BatchReads
{
    /// <summary>The requests of one batch that are in flight at once: enough to fill the messages to each node.</summary>
    internal const int MaxInFlight = 64;

    /// <summary>Reads keys concurrently, and returns one result for each, in the order of the keys.</summary>
    /// <remarks>Each key is read as by a get of its own, so the results are no snapshot. A missing key gives an empty result.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="keys">The keys, in any buckets. A key may repeat.</param>
    /// <param name="settings">Overrides of the bucket's options for each get.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoException">The first failure, which cancels the remaining gets.</exception>
    public static async Task<IReadOnlyList<GetResult>> GetBatchAsync(
        this IDynamoClient client, IEnumerable<DynamoKey> keys, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        DynamoKey[] all = [.. NotNull.Of(keys)];
        var reading = client.Undecorated is { } own
            ? own.GetAllAsync(all, settings ?? RequestSettings.Default, MaxInFlight, cancellation)
            : Concurrently.MapAsync(all, MaxInFlight, (key, token) => client.GetAsync(key, settings, token), cancellation);
        return await reading.ConfigureAwait(false);
    }
}
