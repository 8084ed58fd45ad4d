using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Dynamo.Core.Indexes;

/// <summary>Finds the fields of a value that an index's path would select if case did not matter.</summary>
internal static class FieldSpellings
{
    private static readonly JsonDocumentOptions Json = new() { MaxDepth = 256 };

    /// <summary>Follows the path as <see cref="FieldTerms"/> does, but also finds a field that holds null or no element.</summary>
    /// <returns>The paths as the value spells them. Empty: the value has no such field, or is not JSON.</returns>
    public static string[] Of(string path, ReadOnlyMemory<byte> value)
    {
        try
        {
            var utf8 = value.Span.StartsWith(Encoding.UTF8.Preamble) ? value[Encoding.UTF8.Preamble.Length..] : value;
            using var document = JsonDocument.Parse(utf8, Json);
            return [.. Find(document.RootElement, path).Distinct()];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return [];
        }
    }

    private static IEnumerable<string> Find(JsonElement json, string path)
    {
        if (path == "") return [""];
        if (json.ValueKind == JsonValueKind.Object)
        {
            return from field in json.EnumerateObject()
                   where BeginsWith(path, field.Name)
                   from spelling in Below(field.Name, field.Value)
                   select spelling;
        }
        if (json.ValueKind != JsonValueKind.Array) return [];
        var first = path.Split('.', 2)[0];
        if (!int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var position))
            return json.EnumerateArray().SelectMany(element => Find(element, path));
        return position < json.GetArrayLength() ? Below(first, json[position]) : [];

        IEnumerable<string> Below(string name, JsonElement child)
        {
            var rest = path[name.Length..].TrimStart('.');
            var dots = path[name.Length..^rest.Length];
            return Find(child, rest).Select(spelling => name + dots + spelling);
        }
    }

    /// <summary>The path begins with the field, in any case. A field's own name may contain dots.</summary>
    public static bool BeginsWith(string path, string name) =>
        name != "" && path.StartsWith(name, StringComparison.OrdinalIgnoreCase)
        && (path.Length == name.Length || path[name.Length] == '.');
}
