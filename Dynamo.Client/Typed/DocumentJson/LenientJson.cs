using System.Text.Json;

namespace Dynamo.Client.Typed.DocumentJson;

internal static class LenientJson
{
    private static readonly JsonReaderOptions Options =
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = int.MaxValue };

    /// <summary>Reads every text that a codec has read, whatever its options.</summary>
    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json) => new(json, Options);
}
