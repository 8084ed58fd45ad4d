using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client.Typed.LegacyJson;

namespace Dynamo.Client.Typed;

internal sealed class LegacyJsonCodec<T> : IDynamoCodec<T>
{
    // Contracts are slow to make, and programs make a codec for each request.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, LegacyJsonCodec<T>> WebCodecs = [];
    private static readonly ConditionalWeakTable<JsonTypeInfo<T>, LegacyJsonCodec<T>> PlainCodecs = [];

    private readonly JsonTypeInfo<T> _writing, _reading;
    private readonly JsonShapes? _shapes;

    private LegacyJsonCodec(JsonTypeInfo<T> type, string? contentType)
    {
        (_writing, _reading, ContentType) = (type, type, contentType);
        // A contract that the application has made by hand cannot be derived again.
        if (type.Options.TypeInfoResolver is null || !type.Options.TryGetTypeInfo(typeof(T), out var known)
            || known != type)
            return;
        _shapes = new(type.Options);
        _reading = ContractOf(_shapes.Reading);
    }

    public string? ContentType { get; }

    public static LegacyJsonCodec<T> Of(JsonTypeInfo<T> type) => PlainCodecs.GetValue(type, _ => new(type, contentType: null));

    /// <inheritdoc cref="DynamoCodec.WebJson{T}()"/>
    public static LegacyJsonCodec<T> Web(JsonSerializerOptions given) => WebCodecs.GetValue(given, _ =>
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
        return new(ContractOf(options), "application/json");
    });

    /// <exception cref="NotSupportedException">The write would lose data.</exception>
    public ReadOnlyMemory<byte> Encode(T value)
    {
        // Serialize first: the serializer limits the depth, and the check does not.
        var json = JsonSerializer.SerializeToUtf8Bytes(value, _writing);
        if (_shapes is not null) JsonLossCheck.Run(value, _shapes.Of(typeof(T)));
        return json;
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        // Some Windows tools write a BOM, which the serializer rejects.
        var json = bytes.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : bytes.Span;
        try
        {
            return JsonSerializer.Deserialize(json, _reading)
                ?? throw new FormatException($"the value is null: expected JSON for {typeof(T).Name}");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            var advice = e.Message.Contains("could not be mapped", StringComparison.Ordinal)
                ? " Add the property to that type, or a [JsonExtensionData] property that keeps unknown fields." : "";
            throw new FormatException($"the value is not valid JSON for {typeof(T).Name}: {e.Message}{advice}", e);
        }
    }

    private static JsonTypeInfo<T> ContractOf(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }
}
