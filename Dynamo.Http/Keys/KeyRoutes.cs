using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Keys;

/// <summary>Get, put and delete of a key.</summary>
internal sealed class KeyRoutes(NodeAccess node)
{
    private const string Pattern = "/buckets/{bucket}/keys/{key}";
    private static readonly RouteParameter Context = new(
        Answer.ContextHeader, ParameterPlace.Header, typeof(string), "The context of a get or an earlier write of the key: the write replaces what it has seen and nothing else.");

    private static readonly RouteParameter IfMatch = new(
        "If-Match", ParameterPlace.Header, typeof(string), "ETags, quoted contexts, or *: 412 unless a value matches.");

    private static readonly RouteParameter IfNoneMatch = new("If-None-Match", ParameterPlace.Header, typeof(string), "ETags, or *: 412 if a value matches.");
    private static readonly RouteParameter Prefer = new("Prefer", ParameterPlace.Header, typeof(string), "return=minimal: 204 without the receipt; the new context is in the headers.");

    private static readonly RouteParameter Encoding =
        ResponseHeaders.Encoding with { Description = "Stored with the value, which is not decoded." };

    private static readonly ImmutableArray<RouteAnswer> Receipts =
    [
        new(200, "The receipt.", typeof(ReceiptDocument), MediaTypes.Json) { Headers = ResponseHeaders.Version },
        new(204, "As 200, without the receipt.") { Headers = ResponseHeaders.Version },
        Failures.NotLinearizable, Failures.NotReplicated,
    ];

    private static readonly string[] Reads = RequestOptions.NamesOf([.. RequestOptions.Read, .. Names.Item]);
    private static readonly string[] Writes = RequestOptions.NamesOf([.. RequestOptions.Put, RequestOptions.AsUpdate, .. Names.Item]);
    private static readonly string[] Deletes = RequestOptions.NamesOf([.. RequestOptions.Delete, .. Names.Item]);

    public IEnumerable<Route> All =>
    [
        new("GET", Pattern, "getKey", "keys", "Reads a key", GetAsync)
        {
            Description = $"One value is the body as it was put. The context is in {Answer.ContextHeader}: give it to the next put or delete of the key.",
            Parameters =
            [
                .. Names.KeyOrItem, .. RequestOptions.Read, IfMatch,
                new("If-None-Match", ParameterPlace.Header, typeof(string), "An ETag: 304 if the key still holds the same."),
            ],
            HasHead = true,
            Answers =
            [
                new(
                    200, "The value with its stored Content-Type. "
                        + $"A data type comes in the wrapper, as does any value if Accept names {MediaTypes.Wrapper}.",
                    typeof(KeyDocument), MediaTypes.Bytes, MediaTypes.Text, MediaTypes.Wrapper, MediaTypes.Any)
                {
                    Headers = [.. ResponseHeaders.Read, ResponseHeaders.Encoding],
                },
                new(
                    300, "Siblings: concurrent writes. Put one value with this context to resolve them.",
                    typeof(KeyDocument), MediaTypes.Wrapper, MediaTypes.Multipart) { Headers = ResponseHeaders.Version },
                new(304, "The key is unchanged.") { Headers = ResponseHeaders.Read },
                Failures.NotFound, Failures.NotLinearizable, Failures.Condition, .. Failures.Request,
            ],
        },
        new("PUT", Pattern, "putKey", "keys", "Writes a key", PutAsync)
        {
            Description = "Without overwrite, a context or a condition the put is blind: existing values remain as siblings.",
            Parameters =
            [
                .. Names.KeyOrItem, .. RequestOptions.Put, RequestOptions.AsUpdate,
                Encoding, Context, IfMatch, IfNoneMatch, Prefer,
            ],
            Body = new(null, "apple", $"Any bytes, up to dynamo.limits.value-bytes ({node.MaxValueBytes} on this node). The Content-Type is stored with them.", IsRequired: false),
            Answers = [.. Receipts, Failures.Condition, Failures.TooLarge, .. Failures.Request],
        },
        new("DELETE", Pattern, "deleteKey", "keys", "Deletes a key", DeleteAsync)
        {
            Description = "Deletes what the context has seen. Without a context the key is read first, and what that shows is deleted; a concurrent write stays.",
            Parameters = [.. Names.KeyOrItem, .. RequestOptions.Delete, Context, IfMatch, IfNoneMatch, Prefer],
            Answers =
            [
                .. Receipts,
                Failures.Problem(404, "The key has no value, and no context was given."), Failures.Condition, .. Failures.Request,
            ],
        },
    ];

    private async Task GetAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, Reads);
        var key = PathNames.KeyOf(http, query);
        var read = await node.Reads.GetAsync(http, key, RequestOptions.Of(query));
        if (read.Value is { IsFound: true } got) await Values.SendAsync(http, key, got, query.Notation);
        else await Answer.NoValueAsync(http, key, read);
    }

    private async Task PutAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, Writes);
        var asked = RequestOptions.Of(query);
        var settings = asked with
        {
            ContentType = http.Request.ContentType?.Replace('\t', ' '),
            ContentEncoding = ((string?)http.Request.Headers.ContentEncoding)?.Replace('\t', ' '),
            // The array of a chunked body has unused room, which a copy drops.
            Library = asked.Library with { OwnsValue = http.Request.ContentLength is not null },
        };
        var write = new KeyWrite(node.Client, node.Reads, http, PathNames.KeyOf(http, query), settings)
        {
            IsUpdate = query.Flag("update"),
        };
        var overwrites = query.Flag("overwrite");
        await ReceiptAsync(http, await write.PutAsync(await Body.ValueAsync(http, node.MaxValueBytes), overwrites));
    }

    private async Task DeleteAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, Deletes);
        var write = new KeyWrite(node.Client, node.Reads, http, PathNames.KeyOf(http, query), RequestOptions.Of(query));
        await ReceiptAsync(http, await write.DeleteAsync());
    }

    private static Task ReceiptAsync(HttpContext http, OrProblem<PutResult> write)
    {
        if (!write.IsDone) return Answer.ProblemAsync(http, write.Problem);
        var put = write.Value;
        Answer.AddContext(http.Response, put.Context);
        if (!http.Request.Headers["Prefer"].ToString().Contains("return=minimal", StringComparison.OrdinalIgnoreCase))
            return Answer.JsonAsync(http, ReceiptDocument.Of(put), HttpJson.Plain.ReceiptDocument);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }
}
