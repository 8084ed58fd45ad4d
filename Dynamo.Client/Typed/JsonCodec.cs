using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed;

internal sealed class JsonCodec<T>(JsonTypeInfo<T> type, string? contentType = null) : IDynamoCodec<T>
{
    public string? ContentType => contentType;

    /// <inheritdoc cref="DynamoCodec.WebJson{T}()"/>
    public static JsonCodec<T> Web(JsonSerializerOptions given)
    {
        var options = new JsonSerializerOptions(given)
        {
            PropertyNamingPolicy = given.PropertyNamingPolicy ?? JsonNamingPolicy.CamelCase,
            PropertyNameCaseInsensitive = true,
            NumberHandling = given.NumberHandling | JsonNumberHandling.AllowReadingFromString,
            // Without these three, the next write would silently drop a field or invent one.
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            AllowDuplicateProperties = false,
            RespectRequiredConstructorParameters = true,
        };
        options.MakeReadOnly();
        return new JsonCodec<T>((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), "application/json");
    }

    public ReadOnlyMemory<byte> Encode(T value) => JsonSerializer.SerializeToUtf8Bytes(value, type);

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        // Some Windows tools write a BOM, which the serializer rejects.
        var json = bytes.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : bytes.Span;
        try
        {
            return JsonSerializer.Deserialize(json, type)
                ?? throw new FormatException($"the value is null: expected JSON for {typeof(T).Name}");
        }
        catch (JsonException e)
        {
            var advice = e.Message.Contains("could not be mapped", StringComparison.Ordinal)
                ? " Add the property to that type, or a [JsonExtensionData] property that keeps unknown fields." : "";
            throw new FormatException($"the value is not valid JSON for {typeof(T).Name}: {e.Message}{advice}", e);
        }
    }
}
