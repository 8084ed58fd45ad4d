using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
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

    private static readonly string[] Reads = RequestOptions.NamesOf(RequestOptions.Read);
    private static readonly string[] Writes = RequestOptions.NamesOf(RequestOptions.Write);
    private static readonly string[] Deletes = RequestOptions.NamesOf(RequestOptions.Delete);

    public IEnumerable<Route> All =>
    [
        new("GET", Pattern, "getKey", "keys", "Reads a key", GetAsync)
        {
            Description = $"One value is the body as it was put. The context is in {Answer.ContextHeader}: give it to the next put or delete of the key.",
            Parameters = [.. Names.Key, .. RequestOptions.Read, IfMatch, new("If-None-Match", ParameterPlace.Header, typeof(string), "An ETag: 304 if the key still holds the same.")],
            HasHead = true,
            Answers =
            [
                new(200, "The value. text/plain only if it is UTF-8; application/json: with the context, as for 300.", null, MediaTypes.Bytes, MediaTypes.Text, MediaTypes.Json),
                new(300, "Siblings: concurrent writes. Put one value with this context to resolve them.", typeof(KeyDocument), MediaTypes.Json, MediaTypes.Multipart),
                new(304, "The key is unchanged."), Failures.Problem(404, "Never written, deleted or expired; the context is in the header."),
                Failures.Condition, .. Failures.Request,
            ],
        },
        new("PUT", Pattern, "putKey", "keys", "Writes a key", PutAsync)
        {
            Description = "Without a context or condition the put is blind: existing values remain as siblings.",
            Parameters = [.. Names.Key, .. RequestOptions.Write, Context, IfMatch, IfNoneMatch, Prefer],
            Body = new(null, "apple", $"Any bytes, up to dynamo.limits.value-bytes ({node.MaxValueBytes} on this node). The Content-Type is not kept.", IsRequired: false),
            Answers = [new(200, "The receipt.", typeof(ReceiptDocument), MediaTypes.Json), new(204, "As 200, without the receipt."), Failures.Condition, Failures.TooLarge, .. Failures.Request],
        },
        new("DELETE", Pattern, "deleteKey", "keys", "Deletes a key", DeleteAsync)
        {
            Description = "Deletes what the context has seen. Without a context the key is read first, and what that shows is deleted; a concurrent write stays.",
            Parameters = [.. Names.Key, .. RequestOptions.Delete, Context, IfMatch, IfNoneMatch, Prefer],
            Answers =
            [
                new(200, "The receipt.", typeof(ReceiptDocument), MediaTypes.Json), new(204, "As 200, without the receipt."),
                Failures.Problem(404, "The key has no value, and no context was given."), Failures.Condition, .. Failures.Request,
            ],
        },
    ];

    private async Task GetAsync(HttpContext http)
    {
        var key = PathNames.KeyOf(http);
        var got = await node.Client.GetAsync(key, RequestOptions.Of(new QueryText(http.Request, Reads)), http.RequestAborted);
        Answer.AddContext(http.Response, got);
        if (!got.IsFound) throw Failures.NoValue(key);
        http.Response.Headers.Vary = "Accept";
        // Siblings are a 300, which takes precedence over preconditions.
        if (got.Values.Count + got.Data.Count > 1 || Preconditions.Of(http.Request).Enforce(http.Response, got))
            await Values.SendAsync(http, key, got);
    }

    private async Task PutAsync(HttpContext http)
    {
        var write = new KeyWrite(node.Client, http, RequestOptions.Of(new QueryText(http.Request, Writes)));
        await ReceiptAsync(http, await write.PutAsync(await Body.ValueAsync(http, node.MaxValueBytes)));
    }

    private async Task DeleteAsync(HttpContext http)
    {
        var write = new KeyWrite(node.Client, http, RequestOptions.Of(new QueryText(http.Request, Deletes)));
        await ReceiptAsync(http, await write.DeleteAsync());
    }

    private static Task ReceiptAsync(HttpContext http, PutResult put)
    {
        Answer.AddContext(http.Response, put.Context);
        if (!http.Request.Headers["Prefer"].ToString().Contains("return=minimal", StringComparison.OrdinalIgnoreCase))
            return Answer.JsonAsync(http, ReceiptDocument.Of(put), HttpJson.Plain.ReceiptDocument);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }
}
