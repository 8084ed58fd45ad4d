using System.Text.Json;

namespace Dynamo.Client.Typed;

/// <summary>Finds two keys of one JSON object that differ only by case. The serializer's error names only one.</summary>
internal static class CaseTwins
{
    /// <returns>The keys that the error is about; null: it has another cause.</returns>
    public static (string First, string Second)? Behind(Exception error, ReadOnlySpan<byte> json)
    {
        var message = error.Message;
        var isDuplicate = message.Contains("Duplicate", StringComparison.Ordinal)
            || message.Contains("same key", StringComparison.Ordinal);
        if (!isDuplicate) return null;
        try
        {
            foreach (var twins in In(JsonElement.Parse(json)))
                if (Names(message, twins.First)) return twins;
            return null;
        }
        // The document has a second fault: its syntax, or a key that is not Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static bool Names(string message, string key) =>
        message.Contains($"'{key}'", StringComparison.OrdinalIgnoreCase)
        || message.Contains($"Key: {key}", StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<(string First, string Second)> In(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Array => element.EnumerateArray().SelectMany(In),
        JsonValueKind.Object => InObject(element),
        _ => [],
    };

    private static IEnumerable<(string First, string Second)> InObject(JsonElement element)
    {
        HashSet<string> keys = new(StringComparer.OrdinalIgnoreCase);
        foreach (var property in element.EnumerateObject())
        {
            var key = property.Name;
            if (keys.TryGetValue(key, out var earlier) && earlier != key) yield return (earlier, key);
            keys.Add(key);
            foreach (var twins in In(property.Value)) yield return twins;
        }
    }
}
