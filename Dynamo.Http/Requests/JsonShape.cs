using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Http.Documents;

namespace Dynamo.Http.Requests;

/// <summary>Says in JSON's terms why a body does not fit its document type. The serializer names .NET types.</summary>
internal static class JsonShape
{
    /// <returns>The first mismatch, such as "must be an array (got a string)"; null if there is none.</returns>
    public static string? Mismatch(JsonElement json, JsonTypeInfo type) => (type.Kind, json.ValueKind) switch
    {
        (JsonTypeInfoKind.None, _) => Fits(json, type) ? null : Wrong(json, type, NameOf(type.Type)),
        (_, JsonValueKind.Null) => null,
        (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => InElements(json.EnumerateArray(), type),
        (JsonTypeInfoKind.Enumerable, _) => Wrong(json, type, "an array"),
        (JsonTypeInfoKind.Dictionary, JsonValueKind.Object) => InElements(json.EnumerateObject().Select(f => f.Value), type),
        (JsonTypeInfoKind.Object, JsonValueKind.Object) => InFields(json, type),
        _ => Wrong(json, type, "an object"),
    };

    private static string? InElements(IEnumerable<JsonElement> elements, JsonTypeInfo collection)
    {
        var type = collection.Options.GetTypeInfo(collection.ElementType!);
        return elements.Select(element => Mismatch(element, type)).FirstOrDefault(cause => cause is not null);
    }

    private static string? InFields(JsonElement json, JsonTypeInfo type)
    {
        var wrong =
            from field in json.EnumerateObject()
            from property in type.Properties
            where Matches(field, property)
            select Mismatch(field.Value, type.Options.GetTypeInfo(property.PropertyType));
        var missing =
            from property in type.Properties
            where property.IsRequired && !json.EnumerateObject().Any(field => Matches(field, property))
            select $"the field {property.Name} is missing";
        return wrong.Concat(missing).FirstOrDefault(cause => cause is not null);
    }

    private static bool Matches(JsonProperty field, JsonPropertyInfo property) =>
        field.Name.Equals(property.Name, StringComparison.OrdinalIgnoreCase);

    private static bool Fits(JsonElement json, JsonTypeInfo type)
    {
        try
        {
            json.Deserialize(type);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string NameOf(Type type) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var known when known == typeof(long) => "a 64-bit integer",
        var known when known == typeof(bool) => "true or false",
        var known when known == typeof(string) => "a string",
        var known when known == typeof(ByteText) => "a string or {\"base64\": \"…\"}",
        _ => "of another type",
    };

    private static string Wrong(JsonElement json, JsonTypeInfo type, string expected) =>
        $"must be {expected} (got {Describe(json, type.Options)})";

    private static string Describe(JsonElement json, JsonSerializerOptions options) => json.ValueKind switch
    {
        JsonValueKind.Object => json.TryGetProperty("base64", out _) ? "an object with invalid base64" : "an object",
        JsonValueKind.Array => "an array",
        JsonValueKind.String => Fits(json, options.GetTypeInfo(typeof(string))) ? "a string" : "invalid Unicode",
        _ => json.GetRawText() is { Length: <= 30 } literal ? literal : "a longer number",
    };
}
