using System.Buffers;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Listing;
using Dynamo.Http.Access;
using Dynamo.Http.Answers;
using Dynamo.Http.Batches;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Memory;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Listing;

/// <summary>Lists buckets and keys. A listing that fails after its first byte ends with a cut connection: its reader must not take it for complete.</summary>
internal sealed class ListingRoutes(NodeAccess node)
{
    private const int KeysPerPage = PageMerge.MaxKeys;
    private const int KeyOverhead = 48;
    private static readonly string[] Buckets = ["r", "timeout"];
    private static readonly string[] Keys = ["prefix", "after", "limit", "values", "items", "r", "timeout", "allow-stale"];

    private static readonly RouteParameter R = new("r", ParameterPlace.Query, typeof(int), "Replicas of each partition that must answer, 1 to N. Default: the bucket's.");

    public IEnumerable<Route> All =>
    [
        new("GET", "/buckets", "listBuckets", "listing", "Lists all non-empty buckets", BucketsAsync)
        {
            Description = "Unordered. Scans all keys of the cluster, so use it only for administration.",
            Parameters = [R, .. RequestOptions.Timeout],
            Answers = [new(200, "The names, or a line for each.", typeof(BucketsDocument), MediaTypes.Json, MediaTypes.Lines), .. Failures.Request],
        },
        new("GET", "/buckets/{bucket}/keys", "listKeys", "listing", "Lists the keys of a bucket", KeysAsync)
        {
            Description = "In hash order. JSON: one page and the next page's token. application/x-ndjson: all keys, one per line.",
            Parameters =
            [
                Names.Bucket, new("prefix", ParameterPlace.Query, typeof(string), "Key prefix, percent-encoded. Default: all keys."),
                new("after", ParameterPlace.Query, typeof(string), "The `next` token of the previous page. Repeat the prefix. Default: from the start."),
                new("limit", ParameterPlace.Query, typeof(int), $"Maximum keys per page, 1 to {KeysPerPage}. Any page may be short or empty. Default {KeysPerPage}."),
                new("values", ParameterPlace.Query, typeof(bool), "true: add each key's result, as in batch-get."),
                new(
                    "items", ParameterPlace.Query, typeof(bool),
                    "true: list items too, with their sort keys. Default: a page that meets an item fails."),
                R, .. RequestOptions.Timeout, RequestOptions.AllowStale,
            ],
            Answers = [new(200, "A page, or a line for each key.", typeof(KeysDocument), MediaTypes.Json, MediaTypes.Lines), .. Failures.Request],
        },
    ];

    private async Task BucketsAsync(HttpContext http)
    {
        var settings = RequestOptions.Of(new QueryText(http.Request, Buckets));
        http.Response.Headers.Vary = "Accept";
        var isLines = MediaTypes.Preferred(http.Request, MediaTypes.Json, MediaTypes.Lines) == MediaTypes.Lines;
        var rights = Caller.Of(http)?.Rights;
        await using var names = node.Client.ListBucketsAsync(settings, http.RequestAborted)
            .Where(name => rights?.Allows(AccessRight.Read, name) != false).GetAsyncEnumerator(http.RequestAborted);
        // A listing that fails at once is a problem with a status of its own.
        var isMore = await names.MoveNextAsync();
        http.Response.ContentType = isLines ? MediaTypes.Lines : MediaTypes.Json;
        if (!isLines) await http.Response.WriteAsync("{\"buckets\":[", http.RequestAborted);
        for (var isFirst = true; isMore; isMore = await names.MoveNextAsync(), isFirst = false)
        {
            if (!isLines && !isFirst) http.Response.BodyWriter.Write(","u8);
            http.Response.BodyWriter.Write(isLines
                ? JsonSerializer.SerializeToUtf8Bytes(new BucketLine(names.Current), HttpJson.Plain.BucketLine) : JsonSerializer.SerializeToUtf8Bytes(names.Current, HttpJson.Plain.String));
            if (isLines) http.Response.BodyWriter.Write("\n"u8);
            await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
        }
        if (!isLines) await http.Response.WriteAsync("]}", http.RequestAborted);
    }

    private async Task KeysAsync(HttpContext http)
    {
        var (bucket, query) = (PathNames.BucketOf(http), new QueryText(http.Request, Keys));
        var (settings, prefix, token) = (RequestOptions.Of(query), query.Bytes("prefix"), query.Text("after") ?? "");
        var limit = query.Number("limit", 1, KeysPerPage) ?? KeysPerPage;
        var (hasValues, hasItems) = (query.Flag("values"), query.Flag("items"));
        http.Response.Headers.Vary = "Accept";
        if (MediaTypes.Preferred(http.Request, MediaTypes.Json, MediaTypes.Lines) == MediaTypes.Lines)
        {
            // The headers precede all pages.
            Answer.MarkStale(http.Response, settings.AllowStale == true);
            await LinesAsync(http, bucket, prefix, token, limit, hasValues, hasItems, RequestSettings.Unmarked(settings));
            return;
        }
        var page = await node.Client.ListPageAsync(bucket, prefix, token, limit, settings, http.RequestAborted);
        if (!hasItems) await RefuseItemsAsync(http, page.Keys);
        Answer.MarkStale(http.Response, page.MayBeStale);
        var (plain, items) = (page.Keys.Where(key => key.Sort is null), page.Keys.Where(key => key.Sort is not null));
        var document = JsonSerializer.SerializeToUtf8Bytes(
            new KeysDocument(
                [.. plain.Select(k => new ByteText(k.Bytes))], page.Next, hasItems ? [.. items.Select(KeyName.Of)] : null),
            HttpJson.Plain.KeysDocument);
        // The keys, and their JSON twice.
        await RequestMemory.Of(http).ReserveAsync((hasValues ? 3L : 2L) * document.Length);
        if (hasValues) await KeyResults.SendAsync(http, Read(http, [.. plain, .. items], settings), document.AsMemory(1..^1));
        else await Answer.SendAsync(http, document, MediaTypes.Json);
    }

    // One page is in memory at a time, and a reader that is slow slows the listing.
    private async Task LinesAsync(
        HttpContext http, string bucket, byte[] prefix, string? token, int limit, bool hasValues, bool hasItems,
        RequestSettings settings)
    {
        var memory = RequestMemory.Of(http);
        while (token is not null)
        {
            (var keys, token) = await node.Client.ListPageAsync(bucket, prefix, token, limit, settings, http.RequestAborted);
            if (!hasItems) await RefuseItemsAsync(http, keys);
            if (!http.Response.HasStarted) http.Response.ContentType = MediaTypes.Lines;
            var pageBytes = keys.Sum(key => KeyOverhead + key.Bytes.Length + (key.Sort?.Bytes.Length ?? 0));
            await memory.ReserveAsync(pageBytes);
            await KeyResults.WriteLinesAsync(http, hasValues ? Read(http, keys, settings) : keys.Select(LineOf).ToAsyncEnumerable());
            memory.Lease.Release(pageBytes);
        }
    }

    // A caller that does not know sort keys would take an item for a plain key.
    private static async Task RefuseItemsAsync(HttpContext http, IReadOnlyList<DynamoKey> keys)
    {
        const string reason = "items: the bucket has keys with sort keys: list them with items=true";
        if (keys.All(key => key.Sort is null)) return;
        // A stream has sent its status already. The reason is no JSON, so that no parser takes it for a key.
        if (http.Response.HasStarted) await http.Response.WriteAsync($"{reason}\n", http.RequestAborted);
        throw new ProblemException(400, reason, "items", "true");
    }

    private static byte[] LineOf(DynamoKey key) =>
        JsonSerializer.SerializeToUtf8Bytes(KeyName.Of(key), HttpJson.Plain.KeyName);

    private IAsyncEnumerable<byte[]> Read(HttpContext http, IReadOnlyList<DynamoKey> keys, RequestSettings asked) =>
        new BatchRead(node, http, asked).ResultsOf(keys);
}
