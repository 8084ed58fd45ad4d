using Dynamo.Client.Timing;
using Dynamo.Core.Filters;
using Dynamo.Core.Listing;

namespace Dynamo.Client.Filters;

/// <summary>Counts and sums all matches of a query. A total is never partial or stale.</summary>
internal static class Totals
{
    /// <summary>A total holds the page that it judges, and the next one.</summary>
    public const int HeldBytes = 2 * DynamoClient.MaxPageBytes;

    /// <summary>The query's limit ends the total once so many items are counted.</summary>
    /// <exception cref="DynamoFormatException">A record cannot be judged.</exception>
    public static async Task<Total> OfQueryAsync(
        DynamoClient client, DynamoQuery query, RecordFilter filter, RequestSettings? settings, CancellationToken cancellation)
    {
        _ = query.ToRange();
        var (total, fresh) = (new Total(filter.Values.SummedPaths), RequestSettings.Fresh(settings));
        var all = query with { Limit = PageMerge.MaxKeys, Filter = null, IsCount = filter.Values.IsEmpty };
        var pages = PagesAsync(client.Clock, token => client.QueryPageAsync(all, token, fresh, cancellation));
        await foreach (var page in pages.ConfigureAwait(false))
        {
            total.Examined += page.Examined;
            total.Count += page.Counted;
            foreach (var item in page.Items) filter.AddTo(total, item);
            if (total.Count >= query.Limit) break;
        }
        return total;
    }

    /// <summary>Reads each page, by its token, while the caller judges the one before.</summary>
    public static async IAsyncEnumerable<QueryPage> PagesAsync(ClientClock clock, Func<string, Task<QueryPage>> read)
    {
        for (var reading = read(""); reading is not null;)
        {
            var page = await reading.ConfigureAwait(false);
            reading = page.Next is { } next ? read(next) : null;
            // The thread that completes calls sends the next one only when it is done.
            if (reading is not null && page.Items.Count > 0) await clock.Yield();
            yield return page;
        }
    }
}
