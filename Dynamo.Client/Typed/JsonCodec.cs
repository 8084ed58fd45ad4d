using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed;

internal sealed class JsonCodec<T> : IDynamoCodec<T>
{
    // Contracts are slow to make, and programs make a codec for each request.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonCodec<T>> WebCodecs = [];
    private static readonly ConditionalWeakTable<JsonTypeInfo<T>, JsonCodec<T>> PlainCodecs = [];

    // The values that were read without some stored member, and why.
    private static readonly ConditionalWeakTable<object, string> Partial = [];

    private readonly JsonTypeInfo<T> _plain, _reading, _writing;

    private JsonCodec(JsonTypeInfo<T> type, string? contentType)
    {
        (_plain, _reading, _writing, ContentType) = (type, type, type, contentType);
        // A contract that the application has made by hand cannot be derived again.
        if (type.Options.TypeInfoResolver is not { } resolver || !type.Options.TryGetTypeInfo(typeof(T), out var known)
            || known != type)
            return;
        _reading = With(JsonMembers.AddSetters);
        _writing = With(contract => JsonLossCheck.AddTo(contract, type.Options, _reading.Options));

        JsonTypeInfo<T> With(Action<JsonTypeInfo> modifier) =>
            ContractOf(new(type.Options) { TypeInfoResolver = resolver.WithAddedModifier(modifier) });
    }

    public string? ContentType { get; }

    public static JsonCodec<T> Of(JsonTypeInfo<T> type) => PlainCodecs.GetValue(type, _ => new(type, contentType: null));

    /// <inheritdoc cref="DynamoCodec.WebJson{T}()"/>
    public static JsonCodec<T> Web(JsonSerializerOptions given) => WebCodecs.GetValue(given, _ =>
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
    public ReadOnlyMemory<byte> Encode(T value) =>
        value is not (null or ValueType) && Partial.TryGetValue(value, out var reason)
        ? throw new NotSupportedException(
            $"the write would lose a stored member that {typeof(T).Name} cannot take; change its type: {reason}")
        : JsonSerializer.SerializeToUtf8Bytes(value, _writing);

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        // Some Windows tools write a BOM, which the serializer rejects.
        var json = bytes.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : bytes.Span;
        try
        {
            return Read(json) ?? throw new FormatException($"the value is null: expected JSON for {typeof(T).Name}");
        }
        catch (JsonException e)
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

    private T? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, _reading);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Earlier releases skipped the members without a public setter, and such documents stay readable.
            var value = JsonSerializer.Deserialize(json, _plain);
            if (value is not null)
                Partial.AddOrUpdate(value, (e is TargetInvocationException ? e.GetBaseException() : e).Message);
            return value;
        }
    }
}
