using Dynamo.Client.Bulk;
using Dynamo.Client.Paging;

namespace Dynamo.Client;

/// <summary>Deletes the items of a collection.</summary>
public static class ItemDeletes
{
    /// <summary>Deletes the items that a query finds, each with all its siblings.</summary>
    /// <remarks>
    /// The call is not atomic. It misses items that are written meanwhile or that only fallbacks hold, and it is safe to
    /// repeat. The plain key with the collection's name stays.
    /// </remarks>
    /// <param name="client">The client.</param>
    /// <param name="query">The collection, and the items to delete. Without a prefix or bounds it selects all.</param>
    /// <param name="settings">Overrides of the bucket's options for each request. No read may be stale.</param>
    /// <param name="cancellation">Stops the call. Deletes in flight may still take effect.</param>
    /// <returns>The number of items deleted.</returns>
    /// <exception cref="DynamoBadRequestException">
    /// The query is invalid, the prefix or a bound is empty, or a bound is not in the encoding of the items' sort keys.
    /// </exception>
    /// <exception cref="DynamoException">
    /// With <see cref="DynamoException.MayHaveTakenEffect"/> if any item may be gone. Its message has the count so far.
    /// </exception>
    public static async Task<long> DeleteItemsAsync(
        this IDynamoClient client, DynamoQuery query, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        RefuseEmpty("prefix", query.Prefix);
        RefuseEmpty("from", query.From);
        RefuseEmpty("above", query.Above);
        RefuseEmpty("to", query.To);
        RefuseEmpty("below", query.Below);
        var fresh = RequestSettings.Fresh(settings);
        await JudgeBoundsAsync(client, query, fresh, cancellation).ConfigureAwait(false);
        var items = client.QueryAsync(query with { BoundsAreText = true }, fresh, cancellation).Select(Checked);
        return await new ItemDeleter(client, settings, cancellation).RunAsync(items).ConfigureAwait(false);

        // The collection's first item may have another shape than those in the range.
        DynamoItem Checked(DynamoItem item)
        {
            SortBounds.Require(query, item.Sort, isDelete: true);
            return item;
        }
    }

    /// <summary>Judges the bounds by the collection's first and last items, since wrong bounds may also select nothing.</summary>
    /// <exception cref="DynamoBadRequestException">A bound is in another encoding.</exception>
    internal static async Task JudgeBoundsAsync(
        IDynamoClient client, DynamoQuery query, RequestSettings settings, CancellationToken cancellation)
    {
        var first = await SortBounds.ReadSampleAsync(client, query, fromEnd: false, settings, cancellation)
            .ConfigureAwait(false);
        SortBounds.Require(query, first, isDelete: true);
        if (first is null || query.BoundsAreText) return;
        // Text such as "#profile" sorts before encoded items, and a plain bound would select only that.
        var last = await SortBounds.ReadSampleAsync(client, query, fromEnd: true, settings, cancellation)
            .ConfigureAwait(false);
        SortBounds.Require(query, last, isDelete: false);
    }

    // An empty variable in the caller's program must not select the whole collection.
    private static void RefuseEmpty(string field, DynamoSortKey? bound)
    {
        if (bound is not { Bytes.IsEmpty: true }) return;
        throw DynamoBadRequestException.Of(
            new($"'{field}' is empty: give it at least 1 byte, or leave it out", field, "at least 1 byte"));
    }
}
