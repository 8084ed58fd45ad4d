using System.Text.Json;
using System.Text.Unicode;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Dynamo.Http.Keys;

/// <summary>Sends what a key holds, in the form that the request prefers.</summary>
internal static class Values
{
    // Stored HTML and SVG get an opaque origin and run no script, so they cannot use the admin page's credentials.
    private const string Sandbox = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:";

    /// <param name="got">Has at least one value.</param>
    public static async Task SendAsync(HttpContext http, DynamoKey key, GetResult got, SortNotation notation)
    {
        var headers = http.Response.Headers;
        (headers.Vary, headers.ContentSecurityPolicy) = ("Accept", Sandbox);
        // A data type has no bytes of its own.
        var type = got is { Values: [var value], Data: [] } ? TypeOf(http.Request, value.Span, got.Metadata[0]) : null;
        Answer.AddContext(http.Response, got, isDocument: type is null);
        // Siblings are a 300, which takes precedence over preconditions.
        if (got.Values.Count + got.Data.Count > 1)
        {
            await SiblingsAsync(http, key, got, notation);
            return;
        }
        var conditions = Preconditions.Of(http.Request) with { IsDocument = type is null };
        if (!await conditions.EnforceAsync(http, got)) return;
        if (type is null)
        {
            await DocumentAsync(http, key, WithoutTtl(got), notation, StatusCodes.Status200OK);
            return;
        }
        headers.ContentEncoding = got.Metadata[0].ContentEncoding;
        await Answer.SendAsync(http, got.Values[0], type);
    }

    /// <returns>The Content-Type for the value's own bytes; null if the request prefers the wrapper.</returns>
    private static string? TypeOf(HttpRequest request, ReadOnlySpan<byte> value, ValueMetadata stored)
    {
        var own = MediaTypeHeaderValue.TryParse(stored.ContentType, out var parsed)
            ? parsed.MediaType.ToString().Replace(" ", "", StringComparison.Ordinal) : MediaTypes.Bytes;
        var isText = stored.ContentEncoding is null && Utf8.IsValid(value);
        var preferred = isText
            ? MediaTypes.Preferred(request, own, MediaTypes.Bytes, MediaTypes.Text)
            : MediaTypes.Preferred(request, own, MediaTypes.Bytes);
        // A client that asks for any JSON would take the wrapper for its own value, and write it back.
        var wantsWrapper = MediaTypes.IsNamed(request, MediaTypes.Wrapper)
            && MediaTypes.Preferred(request, MediaTypes.Wrapper, preferred) == MediaTypes.Wrapper;
        if (wantsWrapper) return null;
        if (preferred == own) return stored.ContentType ?? own;
        return preferred == MediaTypes.Text ? $"{MediaTypes.Text}; charset=utf-8" : preferred;
    }

    // A body must not change under its ETag, so the TTL of a 200 is only in the header.
    private static GetResult WithoutTtl(GetResult got) =>
        got with { Metadata = [.. got.Metadata.Select(m => m with { Ttl = null })], DataTtl = null };

    private static Task DocumentAsync(HttpContext http, DynamoKey key, GetResult got, SortNotation notation, int status)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(KeyDocument.Of(key, got, notation), HttpJson.Plain.KeyDocument);
        return Answer.SendAsync(http, body, MediaTypes.Wrapper, status);
    }

    private static Task SiblingsAsync(HttpContext http, DynamoKey key, GetResult got, SortNotation notation) =>
        MediaTypes.Preferred(http.Request, MediaTypes.Wrapper, MediaTypes.Multipart) == MediaTypes.Wrapper
            ? DocumentAsync(http, key, got, notation, StatusCodes.Status300MultipleChoices) : PartsAsync(http, got);

    // A random boundary of 128 bits is in no value.
    private static async Task PartsAsync(HttpContext http, GetResult got)
    {
        var boundary = $"dynamo-{Guid.NewGuid():n}";
        http.Response.StatusCode = StatusCodes.Status300MultipleChoices;
        http.Response.ContentType = $"{MediaTypes.Multipart}; boundary={boundary}";
        foreach (var (value, metadata) in got.Values.Zip(got.Metadata)) await PartAsync(metadata, value);
        foreach (var data in got.Data) await PartAsync(new(MediaTypes.Json, null, got.DataTtl), JsonSerializer.SerializeToUtf8Bytes(TypedValue.Of(data), HttpJson.Plain.TypedValue));
        await http.Response.WriteAsync($"--{boundary}--\r\n", http.RequestAborted);

        async Task PartAsync(ValueMetadata metadata, ReadOnlyMemory<byte> body)
        {
            var head = $"Content-Type: {metadata.ContentType ?? MediaTypes.Bytes}\r\n"
                + (metadata.ContentEncoding is { } encoding ? $"Content-Encoding: {encoding}\r\n" : "")
                + (metadata.Ttl is { } ttl ? $"{Answer.TtlHeader}: {(long)ttl.TotalMilliseconds}\r\n" : "");
            await http.Response.WriteAsync($"--{boundary}\r\n{head}\r\n", http.RequestAborted);
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
            await http.Response.WriteAsync("\r\n", http.RequestAborted);
        }
    }
}
