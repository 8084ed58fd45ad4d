using System.IO.Hashing;
using Dynamo.Client.Filters;
using Dynamo.Core.Filters;
using Dynamo.Core.Listing;

namespace Dynamo.Client.Indexes;

/// <summary>Counts and sums all matches of a lookup, once its index has caught up.</summary>
internal static class LookupTotal
{
    /// <inheritdoc cref="Totals.OfQueryAsync" path="/exception"/>
    public static async Task<Total> ReadAsync(
        DynamoClient client, string bucket, string index, IndexQuery query, RecordFilter filter, CancellationToken cancellation)
    {
        var total = new Total(filter.Values.SummedPaths);
        var all = query with { Limit = PageMerge.MaxKeys, Filter = null, CatchUp = true, AllowStale = false };
        // A record whose sort field changes between two pages may be in both.
        var counted = new HashSet<UInt128>();
        await foreach (var page in Totals.PagesAsync(client.Clock, ReadPageAsync).ConfigureAwait(false))
        {
            total.Examined += page.Examined;
            foreach (var item in page.Items.Where(item => counted.Add(HashOf(item.Key)))) filter.AddTo(total, item);
        }
        return total;

        async Task<QueryPage> ReadPageAsync(string token)
        {
            var lookup = new DeclaredLookup(client, bucket, index, all, token, cancellation);
            var page = await lookup.RunAsync().ConfigureAwait(false);
            if (token == "") filter = lookup.Definition.Within(filter, all);
            return page.MayBeStale
                ? throw DynamoUnavailableException.IndexNotReady(
                    $"the index {lookup.Definition} cannot show that it is current and complete, so it gives no total")
                : page;
        }
    }

    private static UInt128 HashOf(DynamoKey key) => XxHash128.HashToUInt128(key.ToStorageKey(token: default).Encoded);
}
