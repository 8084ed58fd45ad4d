using System.Collections.Immutable;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Client.Filters;
using Dynamo.Client.Paging;
using Dynamo.Client.Syntax;
using Dynamo.Core.Listing;
using Dynamo.Http.Answers;
using Dynamo.Http.Batches;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Dynamo.Http.Listing;

/// <summary>Reads or deletes the items of a collection in the order of their sort keys, one page per request.</summary>
internal sealed class QueryRoutes(NodeAccess node)
{
    private const string Pattern = "/buckets/{bucket}/collections/{key}";

    public static readonly ImmutableArray<RouteParameter> Bounds =
    [
        Text("prefix", "The first bytes of the sort keys. Default: all items."),
        Text("from", "The lowest sort key, included."),
        Text("above", "Only higher sort keys; in place of `from`."),
        Text("to", "The highest sort key, included."),
        Text("below", "Only lower sort keys; in place of `to`."),
    ];

    public static readonly ImmutableArray<RouteParameter> Range =
    [
        .. Bounds,
        new(
            "descending", ParameterPlace.Query, typeof(bool),
            "true: the highest sort key comes first. The bounds keep their meaning."),
        new(
            "limit", ParameterPlace.Query, typeof(int),
            $"Maximum items per page, 1 to {PageMerge.MaxKeys}. Default {DynamoClient.ItemsPerPage}."),
        Text("after", "The `next` token of the previous page. Repeat the other parameters. Default: from the start."),
    ];

    private static readonly ImmutableArray<RouteParameter> Options =
        [.. Range, TotalRequest.Where, Names.SortType, .. RequestOptions.Read];

    private static readonly string[] Known = RequestOptions.NamesOf(Options);

    private static readonly ImmutableArray<RouteParameter> DeleteOptions = [.. Range, Names.SortType, .. RequestOptions.Delete];

    private static readonly string[] KnownToDelete = RequestOptions.NamesOf(DeleteOptions);

    private static readonly ImmutableArray<RouteParameter> TotalOptions =
        [.. Bounds, Names.SortType, .. TotalRequest.Options, .. RequestOptions.ReadQuorum.Except(RequestOptions.Timeout)];

    private static readonly string[] KnownToTotal = RequestOptions.NamesOf(TotalOptions);

    public IEnumerable<Route> All =>
    [
        new("GET", Pattern, "queryCollection", "keys", "Queries a collection", QueryAsync)
        {
            Description = "Items come in unsigned byte order of their sort keys. The prefix and the bounds are "
                + "percent-encoded, and written as `sort-type` says. A bound that is not encoded as the items' numbers or "
                + "times are is refused. Any page may be short or empty: only a missing `next` ends the query.",
            Parameters = [.. Names.Key, .. Options],
            Answers =
            [
                new(200, "A page of items.", typeof(QueryDocument), MediaTypes.Json) { Headers = [ResponseHeaders.Stale] },
                TotalRequest.NotJudged, .. Failures.Request,
            ],
        },
        new("GET", $"{Pattern}/total", "totalCollection", "keys", "Counts and sums a collection's items", TotalAsync)
        {
            Description = "Covers all items that the same query finds, and is never partial or stale.",
            Parameters = [.. Names.Key, .. TotalOptions],
            Answers = [TotalRequest.Found, TotalRequest.NotJudged, .. Failures.Request],
        },
        new("DELETE", Pattern, "deleteItems", "keys", "Deletes a page of a collection's items", DeleteAsync)
        {
            Description = "Deletes the items that the same query finds. Pass `next` as `after` until it is "
                + "missing. The request is not atomic, and safe to repeat. An empty prefix or bound is refused, "
                + "and so is a bound that is not in the encoding of the sort keys.",
            Parameters = [.. Names.Key, .. DeleteOptions],
            Answers =
            [
                new(200, "The number of items deleted.", typeof(DeletedItemsDocument), MediaTypes.Json),
                Failures.NotLinearizable, .. Failures.Request,
            ],
        },
    ];

    private async Task QueryAsync(HttpContext http)
    {
        var text = new QueryText(http.Request, Known);
        var query = ReadQueryOf(http, text) with { Filter = RecordFilter.OfPages(text.Texts("where")) };
        await SendAsync(http, await ReadPageAsync(http, text, query, RequestOptions.Of(text)), text.Notation);
    }

    private Task TotalAsync(HttpContext http)
    {
        var text = new QueryText(http.Request, KnownToTotal);
        var (query, settings) = (ReadQueryOf(http, text), RequestOptions.Of(text) with { Timeout = null });
        return TotalRequest.AnswerAsync(http, text, (filter, stop) => Totals.OfQueryAsync(node.Client, query, filter, settings, stop));
    }

    private async Task DeleteAsync(HttpContext http)
    {
        Preconditions.Refuse(http.Request, "a delete of a collection's items");
        // A prefix in a form would be ignored, and all items deleted.
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true)
            throw new ProblemException(400, "a delete of a collection's items takes no body: put the range into the URL", "body");
        var text = new QueryText(http.Request, KnownToDelete);
        var query = QueryOf(http, text, text.Parts);
        var settings = RequestSettings.Fresh(RequestOptions.Of(text));
        // Behind a later page, the collection's first item lies beyond tombstones.
        if (string.IsNullOrEmpty(text.Text("after")))
            await ItemDeletes.JudgeBoundsAsync(node.Client, query, settings, http.RequestAborted);
        var page = await ReadPageAsync(http, text, query with { BoundsAreText = true }, settings);
        foreach (var item in page.Items) SortBounds.Require(query, item.Sort, isDelete: true);
        var deleted = await new ItemDeleter(node.Client, settings, http.RequestAborted).RunAsync(page.Items.ToAsyncEnumerable());
        await Answer.JsonAsync(http, new DeletedItemsDocument(deleted, page.Next), HttpJson.Plain.DeletedItemsDocument);
    }

    // An empty prefix selects all items, which only a delete refuses.
    private static DynamoQuery ReadQueryOf(HttpContext http, QueryText text) =>
        QueryOf(http, text, name => name == "prefix" && text.Parts(name) is [{ IsEmpty: true }] ? [] : text.Parts(name));

    private static DynamoQuery QueryOf(
        HttpContext http, QueryText text, Func<string, IReadOnlyList<ReadOnlyMemory<byte>>> partsOf) =>
        text.Notation.QueryOf(PathNames.KeyOf(http), partsOf) with
        {
            Descending = text.Flag("descending"),
            Limit = text.Number("limit", 1, PageMerge.MaxKeys),
        };

    private Task<QueryPage> ReadPageAsync(HttpContext http, QueryText text, DynamoQuery query, RequestSettings settings)
    {
        var token = text.Text("after") ?? "";
        return node.Reads.PageAsync(
            http, query.Collection, query.Filter is null ? query.Limit : PageMerge.MaxKeys,
            () => node.Client.QueryPageAsync(query, token, settings, http.RequestAborted));
    }

    public static async Task SendAsync(HttpContext http, QueryPage page, SortNotation? notation = null)
    {
        Answer.MarkStale(http.Response, page.MayBeStale);
        var document = JsonSerializer.SerializeToUtf8Bytes(
            new QueryDocument(page.Next, page.MayBeStale ? true : null, page.Examined, []), HttpJson.Plain.QueryDocument);
        await KeyResults.FillAsync(http, document, page.Items.Select(item => JsonOf(item, notation)).ToAsyncEnumerable());
    }

    private static byte[] JsonOf(DynamoItem item, SortNotation? notation) =>
        JsonSerializer.SerializeToUtf8Bytes(KeyDocument.Of(item.Key, item.Result, notation), HttpJson.Plain.KeyDocument);

    private static RouteParameter Text(string name, string description) =>
        new(name, ParameterPlace.Query, typeof(string), description);
}
