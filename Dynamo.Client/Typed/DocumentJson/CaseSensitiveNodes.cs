using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>
/// Reads a model's JSON nodes with keys that differ by case. The serializer passes its option for the names of members
/// on to each <see cref="JsonObject"/>, in which setting "Ab3" would then overwrite "aB3". An application's converter
/// may rely on that option, so it receives the plain options, and nothing that it deserializes is affected.
/// </summary>
internal sealed class CaseSensitiveNodes : JsonConverterFactory
{
    private readonly JsonSerializerOptions _plain;
    private readonly JsonSerializerOptions _caseSensitive;

    private CaseSensitiveNodes(JsonSerializerOptions plain)
    {
        _plain = plain;
        _caseSensitive = new(plain) { PropertyNameCaseInsensitive = false };
    }

    /// <summary>A copy of the options, for reads.</summary>
    public static JsonSerializerOptions ReadingOptions(JsonSerializerOptions plain)
    {
        var nodes = new CaseSensitiveNodes(plain);
        var reading = new JsonSerializerOptions(plain)
        {
            TypeInfoResolver = plain.TypeInfoResolver!.WithAddedModifier(nodes.RedirectMemberConverters),
        };
        reading.Converters.Insert(0, nodes);
        reading.MakeReadOnly();
        return reading;
    }

    public override bool CanConvert(Type typeToConvert) =>
        IsNode(typeToConvert) || IsOfApplication(_plain.GetTypeInfo(typeToConvert).Converter);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        var converter = _plain.GetTypeInfo(typeToConvert).Converter;
        return Redirect(converter, IsOfApplication(converter) ? _plain : _caseSensitive);
    }

    private static bool IsOfApplication(JsonConverter converter) =>
        converter.GetType().Assembly != typeof(JsonConverter).Assembly;

    private static JsonConverter Redirect(JsonConverter converter, JsonSerializerOptions target)
    {
        var type = typeof(Redirected<>).MakeGenericType(converter.Type!);
        return (JsonConverter)Activator.CreateInstance(type, converter, target)!;
    }

    private bool IsNode(Type type)
    {
        if (type != typeof(object))
            return type == typeof(JsonNode) || type == typeof(JsonObject) || type == typeof(JsonArray);
        // A converter cannot track references, so with a handler an object member keeps the built-in one.
        return _plain is { UnknownTypeHandling: JsonUnknownTypeHandling.JsonNode, ReferenceHandler: null };
    }

    private void RedirectMemberConverters(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties.Where(member => member.CustomConverter is not null))
        {
            // A factory may keep the options that it is given, so the converter comes from the plain contract.
            var plainMember = _plain.GetTypeInfo(contract.Type).Properties.First(plain => plain.Name == member.Name);
            var converter = plainMember.CustomConverter is JsonConverterFactory factory
                ? factory.CreateConverter(member.PropertyType, _plain)
                : plainMember.CustomConverter;
            member.CustomConverter = Redirect(converter!, _plain);
        }
    }

    /// <summary>Calls a converter with the target options, which do not contain this instance.</summary>
    private sealed class Redirected<T>(JsonConverter<T> converter, JsonSerializerOptions target) : JsonConverter<T>
    {
        // The base getter turns on the serializer's default, by which a struct's converter reads null.
        public override bool HandleNull => converter.HandleNull || base.HandleNull;

        public override bool CanConvert(Type typeToConvert) => converter.CanConvert(typeToConvert);

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            converter.Read(ref reader, typeToConvert, target);

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            converter.ReadAsPropertyName(ref reader, typeToConvert, target);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            converter.Write(writer, value, target);
    }
}
