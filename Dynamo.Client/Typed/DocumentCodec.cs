using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client.Typed.DocumentJson;

namespace Dynamo.Client.Typed;

/// <summary>System.Text.Json, with a check of the model when the codec is made, and of the value at each write.</summary>
internal sealed class DocumentCodec<T> : IDynamoCodec<T>
{
    // Contracts are slow to make, and programs make a codec for each request.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, DocumentCodec<T>> Codecs = [];

    private readonly JsonTypeInfo<T> _contract;
    private readonly StateLayouts _layouts;

    private DocumentCodec(JsonSerializerOptions given)
    {
        var contracts = new DocumentContracts(JsonValues.WebOptions(given), typeof(DerivedAttribute));
        ModelCheck.Run(typeof(T), contracts);
        _contract = (JsonTypeInfo<T>)contracts.Options.GetTypeInfo(typeof(T));
        _layouts = new StateLayouts(contracts.Options);
    }

    public string ContentType => JsonValues.ContentType;

    /// <exception cref="NotSupportedException">A read could not restore the model.</exception>
    public static DocumentCodec<T> Of(JsonSerializerOptions options) =>
        Codecs.GetValue(options, static options => new DocumentCodec<T>(options));

    /// <exception cref="NotSupportedException">A read would not restore the value.</exception>
    public ReadOnlyMemory<byte> Encode(T value)
    {
        ArgumentNullException.ThrowIfNull(value);
        byte[] json;
        StateDifference? difference;
        try
        {
            json = JsonSerializer.SerializeToUtf8Bytes(value, _contract);
            difference = DifferenceAfterRead(value, json);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new NotSupportedException($"this {TypeNames.Of(typeof(T))} cannot be written and read back: {e.Message}", e);
        }

        if (difference is null) return json;
        throw new NotSupportedException(
            $"the write would lose {TypeNames.Of(typeof(T))}{difference.Path}: {difference.Reason}");
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        T? value;
        try
        {
            value = JsonValues.Read(bytes.Span, _contract);
        }
        // A model's constructor or setter may reject a stored value with any exception.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw JsonValues.Unreadable(typeof(T), e);
        }
        return value ?? throw JsonValues.NullValue(typeof(T));
    }

    private StateDifference? DifferenceAfterRead(T value, byte[] json)
    {
        var copy = JsonSerializer.Deserialize(json, _contract) ?? throw JsonValues.NullValue(typeof(T));
        if (StateComparer.Compare(value, copy, _layouts) is null) return null;

        // Serializing has filled the value's lazy caches. Fill those of the copy too, and compare again.
        JsonSerializer.SerializeToUtf8Bytes(copy, _contract);
        return StateComparer.Compare(value, copy, _layouts);
    }
}
