using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>
/// Reads JSON nodes with keys that differ by case. The serializer passes its option for the names of members on to each
/// <see cref="JsonObject"/>, in which setting "Ab3" would then overwrite "aB3".
/// </summary>
internal static class CaseSensitiveNodes
{
    /// <summary>Adds the converters after the application's own, which therefore win.</summary>
    public static void AddTo(JsonSerializerOptions options)
    {
        var caseSensitive = new JsonSerializerOptions(options) { PropertyNameCaseInsensitive = false };
        options.Converters.Add(new Converter<JsonNode>(caseSensitive));
        options.Converters.Add(new Converter<JsonObject>(caseSensitive));
        options.Converters.Add(new Converter<JsonArray>(caseSensitive));
        // A converter cannot track references, so with a handler an object member keeps the built-in one.
        if (options is { UnknownTypeHandling: JsonUnknownTypeHandling.JsonNode, ReferenceHandler: null })
            options.Converters.Add(new Converter<object>(caseSensitive));
    }

    private sealed class Converter<T>(JsonSerializerOptions caseSensitive) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader, caseSensitive);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, caseSensitive);
    }
}
