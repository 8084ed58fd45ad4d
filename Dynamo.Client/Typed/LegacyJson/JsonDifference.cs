using System.Text.Json;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Compares the JSON of a value with that of its copy. A set may change its order, so no array's order counts.</summary>
internal static class JsonDifference
{
    private const string ReferenceId = "$id";
    private const string Reference = "$ref";

    /// <param name="value">The JSON of the value.</param>
    /// <param name="copy">The JSON of the copy.</param>
    /// <param name="again">The JSON of the value, written last. What differs there is unstable, and skipped.</param>
    /// <param name="stored">
    /// The JSON that the copy was read from, which may have more members; undefined if it is not known. What differs
    /// from it has changed since, as in an object that another thread uses, and is skipped too. The copy of
    /// an array whose length has changed is compared with this JSON instead.
    /// </param>
    /// <returns>The path to the first difference, or null.</returns>
    public static string? Find(JsonElement value, JsonElement copy, JsonElement again, JsonElement stored = default)
    {
        if (JsonElement.DeepEquals(value, copy) || IsReference(value) || IsReference(copy)) return null;
        if (IsReference(stored)) stored = default;
        if (HasChanged(value, stored))
        {
            // The written elements may be gone, as those of a sequence that can be read only once. Their JSON is not.
            var areArrays = stored.ValueKind == JsonValueKind.Array && value.ValueKind == JsonValueKind.Array;
            return areArrays && HasUnstoredValue(copy, stored) ? "" : null;
        }
        var haveOneKind = value.ValueKind == copy.ValueKind && value.ValueKind == again.ValueKind;
        if (haveOneKind && value.ValueKind == JsonValueKind.Object) return FindInObject(value, copy, again, stored);
        if (haveOneKind && value.ValueKind == JsonValueKind.Array) return FindInArray(value, copy, again, stored);
        return JsonElement.DeepEquals(value, again) ? "" : null;
    }

    private static bool IsReference(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(Reference, out _);

    // Fields and elements are judged one by one, so that a change in one of them hides no loss in another.
    private static bool HasChanged(JsonElement value, JsonElement stored)
    {
        if (stored.ValueKind == JsonValueKind.Undefined) return false;
        if (stored.ValueKind != value.ValueKind) return true;
        if (stored.ValueKind == JsonValueKind.Array) return stored.GetArrayLength() != value.GetArrayLength();
        return stored.ValueKind != JsonValueKind.Object && !JsonElement.DeepEquals(value, stored);
    }

    private static bool HasUnstoredValue(JsonElement copy, JsonElement stored)
    {
        var storedCounts = LeavesOf(stored, "").CountBy(leaf => leaf).ToDictionary();
        var copyCounts = LeavesOf(copy, "").CountBy(leaf => leaf);
        return copyCounts.Any(leaf => leaf.Value > storedCounts.GetValueOrDefault(leaf.Key));
    }

    // Each number, string and boolean, with its path but no index. Null is left out: it stands for any object member.
    private static IEnumerable<string> LeavesOf(JsonElement json, string path) => json.ValueKind switch
    {
        JsonValueKind.Object when !IsReference(json) =>
            FieldsOf(json).SelectMany(field => LeavesOf(field.Value, $"{path}.{field.Key}")),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(element => LeavesOf(element, path)),
        JsonValueKind.Object or JsonValueKind.Null => [],
        _ => [$"{path}={json.GetRawText()}"],
    };

    private static string? FindInObject(JsonElement value, JsonElement copy, JsonElement again, JsonElement stored)
    {
        var values = FieldsOf(value);
        var copies = FieldsOf(copy);
        var repeats = FieldsOf(again);
        var storedFields = stored.ValueKind == JsonValueKind.Object ? FieldsOf(stored) : values;
        foreach (var name in values.Keys.Union(copies.Keys))
        {
            if (!values.TryGetValue(name, out var field) || !copies.TryGetValue(name, out var copied))
            {
                var wasAddedOrRemoved = storedFields.ContainsKey(name) != values.ContainsKey(name);
                if (wasAddedOrRemoved) continue;
                return Step(name);
            }
            var repeated = repeats.GetValueOrDefault(name, field);
            var path = Find(field, copied, repeated, storedFields.GetValueOrDefault(name));
            if (path is not null) return Step(name) + path;
        }
        return null;

        static string Step(string name) => $".{JsonEncodedText.Encode(name)}";
    }

    private static string? FindInArray(JsonElement value, JsonElement copy, JsonElement again, JsonElement stored)
    {
        if (value.GetArrayLength() != again.GetArrayLength() || Canonical(value) == Canonical(copy)) return null;
        if (value.GetArrayLength() != copy.GetArrayLength()) return "";
        var elements = value.EnumerateArray().Zip(copy.EnumerateArray(), again.EnumerateArray());
        JsonElement[] storedElements = stored.ValueKind == JsonValueKind.Array ? [.. stored.EnumerateArray()] : [];
        foreach (var (index, (element, copied, repeated)) in elements.Index())
        {
            var path = Find(element, copied, repeated, storedElements.ElementAtOrDefault(index));
            if (path is not null) return $"[{index}]{path}";
        }
        return null;
    }

    private static Dictionary<string, JsonElement> FieldsOf(JsonElement json)
    {
        Dictionary<string, JsonElement> fields = [];
        foreach (var field in json.EnumerateObject()) fields[field.Name] = field.Value;
        fields.Remove(ReferenceId);
        return fields;
    }

    // Text that is equal for values that differ only in the order of their fields and elements.
    private static string Canonical(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Array) return $"[{Sorted(json.EnumerateArray().Select(Canonical))}]";
        if (json.ValueKind != JsonValueKind.Object) return json.GetRawText();
        return $"{{{Sorted(FieldsOf(json).Select(field => $"{JsonEncodedText.Encode(field.Key)}:{Canonical(field.Value)}"))}}}";

        static string Sorted(IEnumerable<string> parts) => string.Join(',', parts.Order(StringComparer.Ordinal));
    }
}
