using System.Collections.Immutable;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Core.Listing;
using Dynamo.Http.Answers;
using Dynamo.Http.Batches;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Listing;

/// <summary>Reads the items of a collection in the order of their sort keys, one page per request.</summary>
internal sealed class QueryRoutes(NodeAccess node)
{
    public static readonly ImmutableArray<RouteParameter> Range =
    [
        Text("prefix", "The first bytes of the sort keys. Default: all items."),
        Text("from", "The lowest sort key, included."),
        Text("above", "Only higher sort keys; in place of `from`."),
        Text("to", "The highest sort key, included."),
        Text("below", "Only lower sort keys; in place of `to`."),
        new(
            "descending", ParameterPlace.Query, typeof(bool),
            "true: the highest sort key comes first. The bounds keep their meaning."),
        new(
            "limit", ParameterPlace.Query, typeof(int),
            $"Maximum items per page, 1 to {PageMerge.MaxKeys}. Default {DynamoClient.ItemsPerPage}."),
        Text("after", "The `next` token of the previous page. Repeat the other parameters. Default: from the start."),
    ];

    private static readonly ImmutableArray<RouteParameter> Options = [.. Range, .. RequestOptions.Read];

    private static readonly string[] Known = RequestOptions.NamesOf(Options);

    public IEnumerable<Route> All =>
    [
        new("GET", "/buckets/{bucket}/collections/{key}", "queryCollection", "keys", "Queries a collection", QueryAsync)
        {
            Description = "Items come in unsigned byte order of their sort keys. The prefix and the bounds are "
                + "percent-encoded bytes. Any page may be short or empty: only a missing `next` ends the query.",
            Parameters = [.. Names.Key, .. Options],
            Answers =
            [
                new(200, "A page of items.", typeof(QueryDocument), MediaTypes.Json) { Headers = [ResponseHeaders.Stale] },
                .. Failures.Request,
            ],
        },
    ];

    private async Task QueryAsync(HttpContext http)
    {
        var text = new QueryText(http.Request, Known);
        var query = new DynamoQuery(PathNames.KeyOf(http, text))
        {
            Prefix = new DynamoSortKey(text.Bytes("prefix")),
            From = text.SortKey("from"),
            Above = text.SortKey("above"),
            To = text.SortKey("to"),
            Below = text.SortKey("below"),
            Descending = text.Flag("descending"),
            Limit = text.Number("limit", 1, PageMerge.MaxKeys),
        };
        var (token, settings) = (text.Text("after") ?? "", RequestOptions.Of(text));
        await SendAsync(http, await node.Reads.PageAsync(
            http, query.Collection, query.Limit,
            () => node.Client.QueryPageAsync(query, token, settings, http.RequestAborted)));
    }

    public static async Task SendAsync(HttpContext http, QueryPage page)
    {
        Answer.MarkStale(http.Response, page.MayBeStale);
        var document = JsonSerializer.SerializeToUtf8Bytes(
            new QueryDocument(page.Next, page.MayBeStale ? true : null, []), HttpJson.Plain.QueryDocument);
        await KeyResults.FillAsync(http, document, page.Items.Select(JsonOf).ToAsyncEnumerable());
    }

    private static byte[] JsonOf(DynamoItem item) =>
        JsonSerializer.SerializeToUtf8Bytes(KeyDocument.Of(item.Key, item.Result), HttpJson.Plain.KeyDocument);

    private static RouteParameter Text(string name, string description) =>
        new(name, ParameterPlace.Query, typeof(string), description);
}
