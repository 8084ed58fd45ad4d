using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Client.Filters;
using Dynamo.Client.Indexes;
using Dynamo.Core.Listing;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Listing;

/// <summary>Finds keys by a declared index, one page per request.</summary>
internal sealed class LookupRoutes(NodeAccess node)
{
    private const string Pattern = "/buckets/{bucket}/indexes/{index}";

    private static readonly ImmutableArray<RouteParameter> Term =
    [
        new("term", ParameterPlace.Query, typeof(string), "The field's value, without quotes (a plus sign is %2B)."),
        new("unreadable", ParameterPlace.Query, typeof(bool),
            "true, in place of `term`: the values that the index cannot read."),
    ];

    private static readonly ImmutableArray<RouteParameter> Options =
    [
        .. Term,
        new("catch-up", ParameterPlace.Query, typeof(bool), "true: wait until the index has all earlier writes."),
        RequestOptions.AllowStale with
        {
            Description = "true: read an index that is behind, or that leaves out a record, and mark the response.",
        },
        .. QueryRoutes.Range, TotalRequest.Where, .. RequestOptions.Timeout,
    ];

    private static readonly string[] Known = RequestOptions.NamesOf(Options);

    private static readonly ImmutableArray<RouteParameter> TotalOptions = [.. Term, .. QueryRoutes.Bounds, .. TotalRequest.Options];
    private static readonly string[] KnownToTotal = RequestOptions.NamesOf(TotalOptions);

    public IEnumerable<Route> All =>
    [
        new("GET", Pattern, "findByIndex", "keys", "Finds keys by a declared index", FindAsync)
        {
            Description = "Matches come in the order of the index's sort field, and bounds are written like that field. "
                + "An index that is behind first catches up. If it is still behind or incomplete at the timeout, the "
                + "request fails with 503 and the code index-not-ready. "
                + "Any page may be short or empty: only a missing `next` ends the lookup.",
            Parameters = [.. Names.Index, .. Options],
            Answers =
            [
                new(200, "A page of matches.", typeof(QueryDocument), MediaTypes.Json) { Headers = [ResponseHeaders.Stale] },
                Failures.NoIndex,
                Failures.Problem(409, "A record with the term has too many terms, or a field that a range or a condition cannot read."),
                .. Failures.Request,
            ],
        },
        new("GET", $"{Pattern}/total", "totalByIndex", "keys", "Counts and sums the matches of a lookup", TotalAsync)
        {
            Description = "The index catches up first, and each key counts once. "
                + "The total may miss a record whose sort field changes meanwhile.",
            Parameters = [.. Names.Index, .. TotalOptions],
            Answers = [TotalRequest.Found, Failures.NoIndex, TotalRequest.NotJudged, .. Failures.Request],
        },
    ];

    private async Task FindAsync(HttpContext http)
    {
        var (text, bucket) = (new QueryText(http.Request, Known), PathNames.BucketOf(http));
        var query = QueryOf(text) with { Filter = RecordFilter.OfPages(text.Texts("where")) };
        var lookup = new CountedLookup(node, http, bucket, query, token: text.Text("after") ?? "");
        await QueryRoutes.SendAsync(http, await lookup.RunAsync());
    }

    private Task TotalAsync(HttpContext http)
    {
        var (text, bucket) = (new QueryText(http.Request, KnownToTotal), PathNames.BucketOf(http));
        var query = QueryOf(text) with { Timeout = TotalRequest.TimeoutOf(text) };
        return TotalRequest.AnswerAsync(
            http, text, (filter, stop) => LookupTotal.ReadAsync(node.Client, bucket, PathNames.IndexOf(http), query, filter, stop));
    }

    private static IndexQuery QueryOf(QueryText text)
    {
        var all = (text.Text("term"), text.Flag("unreadable")) switch
        {
            ({ } term, false) => new IndexQuery(term),
            (null, true) => IndexQuery.Unreadable,
            _ => throw new ProblemException(400, "term: give either a term or unreadable=true", "term"),
        };
        return all with
        {
            Prefix = text.Text("prefix"),
            From = text.Text("from"),
            Above = text.Text("above"),
            To = text.Text("to"),
            Below = text.Text("below"),
            Descending = text.Flag("descending"),
            Limit = text.Number("limit", 1, PageMerge.MaxKeys),
            CatchUp = text.Flag("catch-up"),
            AllowStale = text.Flag("allow-stale"),
            Timeout = RequestOptions.TimeoutOf(text),
            Party = text.Party,
        };
    }

    /// <summary>Reserves memory for each read of the page, but not for the waits for the index.</summary>
    private sealed class CountedLookup(NodeAccess node, HttpContext http, string bucket, IndexQuery query, string token)
        : DeclaredLookup(node.Client, bucket, PathNames.IndexOf(http), query, token, http.RequestAborted)
    {
        private readonly DynamoKey _anyKey = new("", bucket);
        private readonly int? _limit = query.Filter is null ? query.Limit : PageMerge.MaxKeys;

        protected override Task<QueryPage> ReadAsync(OpenIndex index, IndexSelection selection, bool mayBeStale) =>
            node.Reads.PageAsync(http, _anyKey, _limit, () => base.ReadAsync(index, selection, mayBeStale));
    }
}
