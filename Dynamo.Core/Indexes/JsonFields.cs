using System.Globalization;
using System.Text;
using System.Text.Json;
using Dynamo.Core.Errors;

namespace Dynamo.Core.Indexes;

/// <summary>Finds the fields of a stored value by their path. Stored index entries depend on these rules.</summary>
internal static class JsonFields
{
    private const int MaxDepth = 256;
    private const int MaxPathBytes = 256;
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = MaxDepth };

    /// <summary>Parses a value for one call of a function.</summary>
    /// <param name="read">Gets an object or an array.</param>
    /// <param name="unreadable">Gets the reason why the value is neither.</param>
    public static TResult Read<TState, TResult>(
        ReadOnlyMemory<byte> value, TState state, Func<JsonElement, TState, TResult> read, Func<string, TResult> unreadable)
    {
        var json = value.Span.StartsWith(Encoding.UTF8.Preamble) ? value[Encoding.UTF8.Preamble.Length..] : value;
        try
        {
            using var document = JsonDocument.Parse(json, Options);
            return document.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Array
                ? read(document.RootElement, state)
                : unreadable("the value is no JSON object");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return unreadable(IsTooDeep(json.Span)
                ? $"the value is nested deeper than {MaxDepth} levels"
                : "the value is not JSON in UTF-8");
        }
    }

    /// <summary>The first fields at a path. An array stands for its elements, and null is no field.</summary>
    public static List<JsonElement> Find(JsonElement root, string path, int max = int.MaxValue)
    {
        var found = new List<JsonElement>(1);
        Find(root, path, found, max);
        return found;
    }

    public static Violation? ValidatePath(string? path, string field, string subject) =>
        Encoding.UTF8.GetBytes(path ?? "") is not { Length: > 0 and <= MaxPathBytes } bytes
            ? new($"{subject} must have 1 to {MaxPathBytes} bytes", field, $"1 to {MaxPathBytes} bytes")
        : Encoding.UTF8.GetString(bytes) != path || path.Any(char.IsControl)
            ? new($"{subject} must be Unicode text without control characters", field)
        // JSONPath, JSON Pointer and jq's syntax would otherwise index nothing, without an error.
        : path is ['$', '.', ..] or ['/', ..]
            || path.Split('.').Any(name => name is "" or "*" or [.., ']'] || name != name.Trim())
            ? new($"{subject} must be field names joined by dots, such as lines.sku (got '{path}')", field)
        : null;

    public static string TextOf(JsonElement field) =>
        field.ValueKind == JsonValueKind.String ? field.GetString()! : field.GetRawText();

    // As in an import, a number selects one element of an array, and a field's own name may contain dots.
    private static void Find(JsonElement json, ReadOnlySpan<char> path, List<JsonElement> found, int max)
    {
        if (found.Count == max || json.ValueKind == JsonValueKind.Null) return;
        if (json.ValueKind == JsonValueKind.Array) FindInArray(json, path, found, max);
        else if (path.IsEmpty) found.Add(json);
        else if (json.ValueKind == JsonValueKind.Object) FindInObject(json, path, found, max);
    }

    private static void FindInArray(JsonElement array, ReadOnlySpan<char> path, List<JsonElement> found, int max)
    {
        var dot = path.IndexOf('.');
        if (!int.TryParse(dot < 0 ? path : path[..dot], NumberStyles.None, null, out var at))
        {
            foreach (var element in array.EnumerateArray()) Find(element, path, found, max);
        }
        else if (at < array.GetArrayLength())
        {
            Find(array[at], dot < 0 ? [] : path[(dot + 1)..], found, max);
        }
    }

    private static void FindInObject(JsonElement json, ReadOnlySpan<char> path, List<JsonElement> found, int max)
    {
        for (var end = 1; end <= path.Length && found.Count < max; end++)
        {
            if (end < path.Length && path[end] != '.') continue;
            if (json.TryGetProperty(path[..end], out var child)) Find(child, path[end..].TrimStart('.'), found, max);
        }
    }

    private static bool IsTooDeep(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth + 1 });
        try
        {
            while (reader.Read())
            {
                var opensLevel = reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
                if (opensLevel && reader.CurrentDepth == MaxDepth) return true;
            }
            return false;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
