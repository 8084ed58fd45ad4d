using System.Collections.Immutable;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Dynamo.Http.Routing;

/// <summary>The media types that are spoken here, and which of them a request prefers.</summary>
internal static class MediaTypes
{
    public const string Any = "*/*";
    public const string Bytes = "application/octet-stream";
    public const string Text = "text/plain";
    public const string Json = "application/json";
    public const string Lines = "application/x-ndjson";
    public const string Events = "text/event-stream";
    public const string Multipart = "multipart/mixed";
    public const string Problem = "application/problem+json";

    /// <summary>All that a key holds, with its context: see <see cref="Documents.KeyDocument"/>.</summary>
    public const string Wrapper = "application/vnd.dynamo.key+json";

    /// <returns>The offer that the Accept header prefers; the first of equals, and the first where none is accepted or there is no header.</returns>
    public static string Preferred(HttpRequest request, params ImmutableArray<string> offers)
    {
        if (request.Headers.Accept.Count == 0 || !MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var accepted)) return offers[0];
        return offers.MaxBy(offer => QualityOf(offer, accepted))!;
    }

    /// <summary>Whether the Accept header asks for exactly this type, and not for a range that covers it.</summary>
    public static bool IsNamed(HttpRequest request, string type) =>
        MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var accepted)
        && accepted.Any(line => Names(line, type) && line.Quality != 0);

    /// <summary>Sets the headers of a response that never ends, which no proxy may cache or buffer.</summary>
    public static void BeginStream(HttpResponse response, string type)
    {
        response.ContentType = type;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no";
    }

    // The most exact line that covers the offer decides.
    private static double QualityOf(string offer, IList<MediaTypeHeaderValue> accepted)
    {
        var type = new MediaTypeHeaderValue(offer);
        var covering = accepted.Where(type.IsSubsetOf).ToList();
        // The line application/json also covers every type that ends in +json.
        var line = covering.Find(a => Names(a, offer))
            ?? covering.MaxBy(a => a.MatchesAllTypes ? 0 : a.MatchesAllSubTypes ? 1 : 2);
        return line is null ? 0 : line.Quality ?? 1;
    }

    private static bool Names(MediaTypeHeaderValue line, string type) =>
        line.MediaType.Equals(type, StringComparison.OrdinalIgnoreCase);
}
