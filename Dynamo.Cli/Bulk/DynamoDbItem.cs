using System.Text;
using System.Text.Json;

namespace Dynamo.Cli.Bulk;

/// <summary>A line of an Amazon DynamoDB export, such as <c>{"Item":{"id":{"N":"1"}}}</c>.</summary>
internal static class DynamoDbItem
{
    /// <returns>The typed attributes; null if the record is not an item.</returns>
    public static JsonElement? Attributes(JsonElement record) =>
        record.Optional("Item") is { ValueKind: JsonValueKind.Object } item && record.GetPropertyCount() == 1
            ? item
            : null;

    /// <summary>The type descriptor of an attribute, such as N, by its name or a path such as Item.id.N.</summary>
    /// <returns>Null if there is no such attribute.</returns>
    public static string? Descriptor(JsonElement attributes, string path) =>
        attributes.Optional(path) is { ValueKind: JsonValueKind.Object } typed
            ? typed.EnumerateObject().Select(field => field.Name).FirstOrDefault()
            : path.Split('.') is ["Item", _, .., var last] ? last : null;

    /// <summary>Removes the type descriptors. Sets become arrays, and binary data stays base64.</summary>
    public static string ToPlainJson(JsonElement attributes) =>
        Encoding.UTF8.GetString(JsonValues.Serialize(json => Write(json, "M", attributes)).Span);

    private static void WriteTyped(Utf8JsonWriter json, JsonElement typed)
    {
        if (typed.ValueKind != JsonValueKind.Object || typed.EnumerateObject().ToArray() is not [var only])
            throw new BadRecordException("\"Item\" is not DynamoDB JSON: name its fields as --key Item.FIELD");
        Write(json, only.Name, only.Value);
    }

    private static void Write(Utf8JsonWriter json, string type, JsonElement value)
    {
        switch (type, value.ValueKind)
        {
            case ("S" or "B", JsonValueKind.String) or ("BOOL", JsonValueKind.True or JsonValueKind.False):
                json.WriteRawValue(value.GetRawText());
                break;
            // A number has up to 38 digits, so it is copied as text. The writer validates the syntax.
            case ("N", JsonValueKind.String) when value.GetString() is ['-' or (>= '0' and <= '9'), ..] number:
                json.WriteRawValue(number);
                break;
            case ("NULL", JsonValueKind.True):
                json.WriteNullValue();
                break;
            case ("SS" or "NS" or "BS" or "L", JsonValueKind.Array):
                json.WriteStartArray();
                foreach (var element in value.EnumerateArray())
                {
                    if (type == "L") WriteTyped(json, element);
                    else Write(json, type[..1], element);
                }
                json.WriteEndArray();
                break;
            case ("M", JsonValueKind.Object):
                json.WriteStartObject();
                foreach (var attribute in value.EnumerateObject())
                {
                    json.WritePropertyName(attribute.Name);
                    WriteTyped(json, attribute.Value);
                }
                json.WriteEndObject();
                break;
            default:
                throw new BadRecordException($"invalid DynamoDB attribute of type \"{type}\"");
        }
    }
}
