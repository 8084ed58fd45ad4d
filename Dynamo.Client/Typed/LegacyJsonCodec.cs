using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client.Typed.LegacyJson;

namespace Dynamo.Client.Typed;

/// <summary>WebJson and Json. They infer which members are state, and are frozen (docs/reference/json-codecs.md).</summary>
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

    public JsonTypeInfo<T> WritingContract => _writing;

    public static LegacyJsonCodec<T> Of(JsonTypeInfo<T> type) => PlainCodecs.GetValue(type, _ => new(type, contentType: null));

    /// <inheritdoc cref="DynamoCodec.WebJson{T}()"/>
    public static LegacyJsonCodec<T> Web(JsonSerializerOptions given) =>
        WebCodecs.GetValue(given, _ => new(ContractOf(JsonValues.WebOptions(given)), JsonValues.ContentType));

    /// <exception cref="NotSupportedException">The write would lose data.</exception>
    public ReadOnlyMemory<byte> Encode(T value)
    {
        // Serialize first: the serializer limits the depth, and the check does not.
        var json = JsonSerializer.SerializeToUtf8Bytes(value, _writing);
        if (_shapes is not null && value is not null) JsonWriteCheck.Run(value, json, _writing, _shapes);
        return json;
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return JsonValues.Read(bytes.Span, _reading) ?? throw JsonValues.NullValue(typeof(T));
        }
        // A JsonObject throws ArgumentException for two keys that differ only by case.
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException
            || JsonValues.TwinsBehind(e, bytes.Span) is not null)
        {
            throw JsonValues.Unreadable(typeof(T), e, bytes.Span);
        }
    }

    private static JsonTypeInfo<T> ContractOf(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }
}
