using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Dynamo.Core.Wire;
using Dynamo.Http.Errors;
using Dynamo.Http.Memory;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Dynamo.Http.Requests;

/// <summary>Reads a request's body. Its memory is reserved first, and no more than the limit is ever held.</summary>
internal static class Body
{
    private const int Step = 16 << 10;
    private const string ValueLimit = "dynamo.limits.value-bytes";

    // Escapes and base64 make bytes longer.
    private const int JsonFactor = 2;
    private const int JsonExtra = 4 << 10;

    /// <exception cref="ProblemException">The value is longer than the limit.</exception>
    public static Task<ReadOnlyMemory<byte>> ValueAsync(HttpContext http, int maxValueBytes) =>
        ReadAsync(http, maxValueBytes, copies: 1, bytes => $"the value has {bytes} bytes: {maxValueBytes} is the limit ({ValueLimit})");

    /// <param name="example">A body that works, for the error.</param>
    /// <param name="otherwise">The document that no body stands for; null: a body is needed.</param>
    /// <exception cref="ProblemException">The body is too long, is not JSON, or has another shape.</exception>
    public static async Task<T> JsonAsync<T>(HttpContext http, int maxValueBytes, JsonTypeInfo<T> type, string example, T? otherwise = null)
        where T : class
    {
        var limit = (maxValueBytes * JsonFactor) + JsonExtra;
        var bytes = await ReadAsync(http, limit, copies: 2,
            length => $"the body has {length} bytes: {limit} is the limit ({JsonFactor} times {ValueLimit}, and {JsonExtra})");
        if (bytes.IsEmpty) return otherwise ?? throw new ProblemException(400, $"the body is empty: expected {example}", "body", example);
        if (!MediaTypeHeaderValue.TryParse(http.Request.ContentType, out var given) || !given.MediaType.Equals(MediaTypes.Json, StringComparison.OrdinalIgnoreCase))
            throw new ProblemException(415, $"Content-Type: '{http.Request.ContentType}' is not {MediaTypes.Json}", "Content-Type", MediaTypes.Json);
        var json = ToUtf8(bytes.Span, HeaderUtilities.RemoveQuotes(given.Charset).ToString());
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new ProblemException(400, $"the body is null: expected {example}", "body", example);
        }
        catch (JsonException e)
        {
            var field = e.Path is { Length: > 2 } path ? path[2..] : "body";
            throw new ProblemException(400, $"{field}: {CauseOf(e, json, type)}. Expected {example}", field, example);
        }
    }

    /// <param name="charset">That of the Content-Type, or empty.</param>
    private static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> body, string charset)
    {
        var declared = charset == "" ? null : StrictText.Named(charset)
            ?? throw new ProblemException(415, $"Content-Type: unknown charset '{charset}'", "Content-Type", "utf-8");
        var encoding = StrictText.EncodingOf(body, declared);
        var text = body.StartsWith(encoding.Preamble) ? body[encoding.Preamble.Length..] : body;
        // Most bodies need no copy.
        if (encoding is UTF8Encoding && Utf8.IsValid(text)) return text;
        try
        {
            return Encoding.UTF8.GetBytes(encoding.GetString(text));
        }
        catch (DecoderFallbackException e)
        {
            throw new ProblemException(
                400, $"the body is not valid {encoding.WebName} at byte {e.Index}: send uncompressed UTF-8, or name the "
                + "encoding, as in 'Content-Type: application/json; charset=windows-1252'", "body", "UTF-8");
        }
    }

    // System.Text.Json has one exception type for all causes, and its messages name .NET types.
    private static string CauseOf(JsonException e, ReadOnlySpan<byte> json, JsonTypeInfo type) =>
        e.InnerException is JsonException ? $"invalid JSON at line {e.LineNumber + 1}{QuotingHint(json)}"
        : e.Message.Contains("could not be mapped", StringComparison.Ordinal) ? "unknown field"
        : e.Message.Contains("Duplicate", StringComparison.Ordinal) ? "duplicate field"
        : MismatchIn(json, type) ?? "missing value or wrong type";

    private static string? MismatchIn(ReadOnlySpan<byte> json, JsonTypeInfo type)
    {
        try
        {
            return JsonShape.Mismatch(JsonElement.Parse(json), type);
        }
        // The body has a second fault: its syntax, or a field name that is not Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    // cmd.exe keeps single quotes, and it and Windows PowerShell strip double quotes from an argument of curl.
    private static string QuotingHint(ReadOnlySpan<byte> json) =>
        json.StartsWith("'"u8) || (json.Contains((byte)':') && !json.Contains((byte)'"'))
            ? " (if the shell changed the quotes, send a file: --data-binary @body.json)" : "";

    /// <param name="copies">How many times the request will hold the body's bytes: parsing copies them.</param>
    private static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContext http, int limit, int copies, Func<string, string> tooLong)
    {
        // RFC 9110, section 14.5: the fragment would be stored as the whole value.
        if (http.Request.Headers.ContainsKey(HeaderNames.ContentRange))
            throw new ProblemException(400, "Content-Range is not supported: send the whole value", "Content-Range");
        if (http.Request.ContentLength > limit) throw TooLong($"{http.Request.ContentLength}");
        var (memory, all, length) = (RequestMemory.Of(http), Array.Empty<byte>(), 0);
        // One byte more than is allowed or announced, so that a read can find the end or the excess.
        for (var size = (int)(http.Request.ContentLength ?? Math.Min(Step, limit)) + 1; ; size = Math.Min(2 * size, limit + 1))
        {
            await memory.ReserveAsync((long)copies * (size - all.Length));
            Array.Resize(ref all, size);
            length += await memory.ReadAsync(http.Request.Body, all.AsMemory(length));
            if (length > limit) throw TooLong($"more than {limit}");
            if (length < size) return all.AsMemory(0, length);
        }

        ProblemException TooLong(string bytes) => new(413, tooLong(bytes), "body", $"{limit} bytes");
    }
}
