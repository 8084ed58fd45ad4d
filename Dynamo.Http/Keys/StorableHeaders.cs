using Dynamo.Core.Versioning;
using Microsoft.Net.Http.Headers;

namespace Dynamo.Http.Keys;

/// <summary>Reduces the content headers of a PUT to what a sibling can keep. They never fail the PUT.</summary>
internal static class StorableHeaders
{
    /// <summary>Drops the parameters that are too long or not ASCII; null if the media type itself is.</summary>
    public static string? Type(string? header)
    {
        if (header is null || Fits(header)) return header;
        var type = header.Split(';')[0].Trim();
        if (!Fits(type)) return null;
        if (!MediaTypeHeaderValue.TryParse(header, out var parsed)) return type;
        return parsed.Parameters.Aggregate(type, (kept, next) => Fits($"{kept}; {next}") ? $"{kept}; {next}" : kept);
    }

    public static string? Encoding(string? header) =>
        header?.Replace('\t', ' ') is { } codings && ContentHeaders.WhyNot(null, codings) is null ? codings : null;

    private static bool Fits(string type) => ContentHeaders.WhyNot(type, null) is null;
}
