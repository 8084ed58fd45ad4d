using Dynamo.Client.Filters;

namespace Dynamo.Client;

/// <summary>Counts the items of a collection.</summary>
public static class ItemCounts
{
    /// <summary>Counts the items that a query finds, without transferring their values.</summary>
    /// <remarks>The count takes time in proportion to the items, and like a query it is no snapshot.</remarks>
    /// <param name="client">The client. A decorator gets an ordinary query, with the values.</param>
    /// <param name="query">The collection, and the items to count. The count ends at its limit.</param>
    /// <param name="settings">R, and the timeout of one page. No read may be stale.</param>
    /// <param name="cancellation">Ends the count.</param>
    /// <exception cref="DynamoException">See <see cref="DynamoClient.QueryAsync"/>.</exception>
    public static async Task<long> CountAsync(
        this IDynamoClient client, DynamoQuery query, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        if (client.Undecorated is not { } own)
        {
            var items = client.QueryAsync(query, RequestSettings.Fresh(settings), cancellation);
            return await items.LongCountAsync(cancellation).ConfigureAwait(false);
        }
        var total = await Totals.OfQueryAsync(own, query, RecordFilter.Of([], []), settings, cancellation).ConfigureAwait(false);
        return Math.Min(total.Count, query.Limit ?? long.MaxValue);
    }
}
