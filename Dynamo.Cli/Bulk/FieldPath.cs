using System.Globalization;
using System.Text.Json;

namespace Dynamo.Cli.Bulk;

/// <summary>Paths into nested JSON: user.emails.0. A field whose own name has the dots takes precedence.</summary>
internal static class FieldPath
{
    /// <param name="record">A JSON object.</param>
    /// <exception cref="BadRecordException">The field is missing or null.</exception>
    public static JsonElement Get(JsonElement record, string path)
    {
        if (Find(record, path) is { } field) return field;
        var names = Fields.List(record.EnumerateObject().Select(other => other.Name));
        throw new BadRecordException($"the field \"{path}\" is missing or null; the record has: {names}");
    }

    /// <returns>Null if the field is missing or null.</returns>
    private static JsonElement? Find(JsonElement json, string path)
    {
        if (Child(json, path) is { } field) return field;
        for (var dot = path.IndexOf('.'); dot >= 0; dot = path.IndexOf('.', dot + 1))
            if (Child(json, path[..dot]) is { } child && Find(child, path[(dot + 1)..]) is { } nested) return nested;
        return null;
    }

    private static JsonElement? Child(JsonElement json, string name) => json.ValueKind switch
    {
        JsonValueKind.Object => json.Optional(name),
        JsonValueKind.Array when int.TryParse(name, NumberStyles.None, null, out var i) && i < json.GetArrayLength()
            && json[i].ValueKind != JsonValueKind.Null => json[i],
        _ => null,
    };
}
