using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Batches;

/// <summary>Gets and puts of many keys in one request. Each key succeeds or fails by itself.</summary>
internal sealed class BatchRoutes(NodeAccess node)
{
    private const int MaxKeys = 1000;
    private const string GetExample = """{"keys":["cart:1","cart:2"]}""";
    private const string PutExample = """{"items":[{"key":"cart:1","value":"apple","ttl":"30m"}]}""";
    private static readonly string[] Reads = RequestOptions.NamesOf([.. RequestOptions.Read, Names.SortType]);
    private static readonly string[] Puts = RequestOptions.NamesOf([.. RequestOptions.Put, Names.SortType]);

    private static readonly ImmutableArray<RouteAnswer> Responses =
    [
        new(200, "A result per key, in order. Check each status.", typeof(BatchDocument), MediaTypes.Json),
        Failures.Problem(400, "The batch is malformed or has too many keys. Nothing was done."),
        Failures.TooLarge, Failures.Problem(415, "The body is not application/json."), Failures.Overloaded,
    ];

    public IEnumerable<Route> All =>
    [
        new("POST", "/buckets/{bucket}/batch-get", "batchGet", "keys", "Reads many keys", GetAsync)
        {
            Description = "`keys` names plain keys, and `items` names keys with their sort keys. Results follow in that order.",
            Parameters = [Names.Bucket, Names.SortType, .. RequestOptions.Read],
            Body = new(typeof(BatchGet), GetExample, $"Up to {MaxKeys} keys and items together."),
            Answers = Responses,
        },
        new("POST", "/buckets/{bucket}/batch-put", "batchPut", "keys", "Writes many keys", PutAsync)
        {
            Description = "Not atomic. Without overwrite, an item without a context is a blind put.",
            Parameters = [Names.Bucket, Names.SortType, .. RequestOptions.Put],
            Body = new(typeof(BatchPut), PutExample, $"Up to {MaxKeys} distinct keys."),
            Answers = Responses,
        },
    ];

    private async Task GetAsync(HttpContext http)
    {
        Preconditions.Refuse(http.Request, "a batch");
        var (bucket, query) = (PathNames.BucketOf(http), new QueryText(http.Request, Reads));
        var settings = RequestOptions.Of(query);
        var batch = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.BatchGet, GetExample);
        var names = batch.Keys?.Select(key => new GetItem(key)).ToList();
        if (batch.Items is { } items) names = [.. names ?? [], .. items];
        var keys = Checked(names, batch.Items is null ? "keys" : "items", GetExample)
            .Select(name => KeyOf(bucket, name, query.Notation));
        await KeyResults.SendAsync(http, new BatchRead(node, http, settings, query.Notation).ResultsOf([.. keys]));
    }

    private async Task PutAsync(HttpContext http)
    {
        Preconditions.Refuse(http.Request, "a batch");
        var (bucket, query) = (PathNames.BucketOf(http), new QueryText(http.Request, Puts));
        var (settings, overwrites) = (RequestOptions.Of(query), query.Flag("overwrite"));
        var batch = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.BatchPut, PutExample);
        var keys = Checked(batch.Items, "items", PutExample)
            .Select(item => KeyOf(bucket, new(item.Key, item.Sort, item.SortParts), query.Notation)).ToArray();
        // The puts run concurrently, so two of one key would become siblings.
        if (keys.CountBy(key => key).FirstOrDefault(count => count.Value > 1) is { Value: > 1, Key: var repeated })
            throw new ProblemException(400, $"items: the key {repeated} is given more than once", "items", "once");
        var puts = keys.Zip(batch.Items, async (key, item) =>
        {
            var result = await PutAsync(key, item, settings, overwrites, http.RequestAborted);
            return result.WithDecodedSort(key, query.Notation);
        });
        await KeyResults.SendAsync(http, KeyResults.InOrder(puts));
    }

    private async Task<KeyResult> PutAsync(
        DynamoKey key, PutItem item, RequestSettings defaults, bool overwrites, CancellationToken aborted)
    {
        try
        {
            var context = DynamoContext.Parse(item.Context ?? "");
            RequestOptions.CheckOverwrite(overwrites, context);
            var settings = defaults with
            {
                Ttl = RequestOptions.TtlOf(item.Ttl) ?? defaults.Ttl,
                ContentType = item.ContentType,
                ContentEncoding = item.ContentEncoding,
                Library = defaults.Library with { OwnsValue = true },
            };
            var put = await (overwrites
                ? node.Client.TryOverwriteAsync(key, item.Value.Bytes, settings, aborted)
                : node.Client.TryPutAsync(key, item.Value.Bytes, context, settings, aborted));
            return put.IsDone
                ? new KeyResult(item.Key, KeyName.SortOf(key), StatusCodes.Status200OK, Context: put.Value.Context.ToString(),
                    Datacenters: ReceiptDocument.DatacentersOf(put.Value))
                : KeyResults.Failed(key, put.Error);
        }
        catch (Exception e) when (e is ProblemException or DynamoException)
        {
            return KeyResults.Failed(key, e);
        }
    }

    /// <exception cref="DynamoBadRequestException">The sort key is not of the request's types.</exception>
    private static DynamoKey KeyOf(string bucket, GetItem item, SortNotation notation)
    {
        var key = new DynamoKey(item.Key.Bytes, bucket);
        if (item.SortParts is { } parts)
        {
            if (item.Sort is not null || notation.Types is [])
                throw new ProblemException(400, "sortParts: it needs sort-type, and takes the place of sort", "sortParts");
            return key with { Sort = notation.ItemOf("sortParts", [.. parts.Select(part => part.Bytes)]) };
        }
        if (item.Sort is not { } sort) return key;
        // An empty sort key without a type fails only its own item.
        return key with { Sort = notation.Types is [] ? new DynamoSortKey(sort.Bytes) : notation.ItemOf("sort", [sort.Bytes]) };
    }

    private static IReadOnlyList<T> Checked<T>(IReadOnlyList<T>? list, string field, string example)
    {
        if (list is null || list.Any(item => item is null))
            throw new ProblemException(400, $"{field}: missing, or contains null. Expected {example}", field, example);
        return list.Count <= MaxKeys ? list : throw new ProblemException(
            400, $"{field}: the batch has {list.Count} keys: {MaxKeys} is the limit", field, $"{MaxKeys} keys");
    }
}
