using System.Collections.Concurrent;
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
    private readonly JsonTypeInfo<T> _readingContract;
    private readonly Lazy<JsonTypeInfo<T>> _withoutDerived;
    private readonly StateLayouts _layouts;
    private readonly bool _checksReads;
    private readonly NumberPrecision? _precision;
    private readonly bool _mayRespell;
    private readonly ConcurrentDictionary<HashSet<Type>, DocumentCodec<T>> _variants =
        new(HashSet<Type>.CreateSetComparer());

    private DocumentCodec(JsonSerializerOptions given)
    {
        var contracts = new DocumentContracts(JsonValues.WebOptions(given), typeof(DerivedAttribute));
        var model = ModelCheck.Run(typeof(T), contracts);
        _checksReads = model.HasPopulatedMembers;
        _precision = model.Precision;
        _withoutDerived = new(() => (JsonTypeInfo<T>)contracts.WithoutDerived().GetTypeInfo(typeof(T)));
        _contract = (JsonTypeInfo<T>)contracts.Options.GetTypeInfo(typeof(T));
        _readingContract = (JsonTypeInfo<T>)CaseSensitiveNodes.ReadingOptions(contracts.Options).GetTypeInfo(typeof(T));
        _layouts = new StateLayouts(contracts.Options, comparedByJson: []);
    }

    private DocumentCodec(DocumentCodec<T> original, StateLayouts layouts, bool mayRespell)
    {
        _contract = original._contract;
        _readingContract = original._readingContract;
        _checksReads = original._checksReads;
        _precision = original._precision;
        _withoutDerived = original._withoutDerived;
        _layouts = layouts;
        _mayRespell = mayRespell;
    }

    public string ContentType => JsonValues.ContentType;

    public JsonTypeInfo<T> WritingContract => _contract;

    /// <exception cref="NotSupportedException">A read could not restore the model.</exception>
    public static DocumentCodec<T> Of(JsonSerializerOptions options) =>
        Codecs.GetValue(options, static options => new DocumentCodec<T>(options));

    /// <summary>A codec with the same contracts, whose writes accept equal JSON for these types.</summary>
    public DocumentCodec<T> ComparingByJson(HashSet<Type> types) =>
        _variants.GetOrAdd(types, _ => new(this, new StateLayouts(_contract.Options, types), _mayRespell));

    /// <summary>A codec with the same contracts, whose updates may change the case of a stored name.</summary>
    public DocumentCodec<T> Respelling() => new(this, _layouts, mayRespell: true);

    /// <exception cref="NotSupportedException">A read would not restore the value.</exception>
    public ReadOnlyMemory<byte> Encode(T value)
    {
        ArgumentNullException.ThrowIfNull(value);
        byte[] json;
        string? refusal;
        try
        {
            json = JsonSerializer.SerializeToUtf8Bytes(value, _contract);
            refusal = RefusalOf(value, json);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new NotSupportedException($"this {TypeNames.Of(typeof(T))} cannot be written and read back: {e.Message}", e);
        }

        return refusal is null ? json : throw new NotSupportedException(refusal);
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        T? value;
        StateDifference? change;
        try
        {
            value = JsonValues.Read(bytes.Span, _readingContract);
            change = _checksReads && value is not null ? ChangeByRead(value) : null;
        }
        // A model's constructor or setter may reject a stored value with any exception.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw JsonValues.Unreadable(typeof(T), e, bytes.Span);
        }
        if (change is null) return value ?? throw JsonValues.NullValue(typeof(T));
        throw new FormatException(
            $"each read changes {TypeNames.Of(typeof(T))}{change.Path}. If a handler of a populated collection does " +
            "that, receive the collection in the constructor, and subscribe there.");
    }

    /// <summary>Says what an update would change unasked in a stored document, which <see cref="Decode"/> has read.</summary>
    /// <returns>Null: it keeps every name and number.</returns>
    public string? WhyAlters(ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> written)
    {
        var stored = JsonValues.WithoutBom(bytes.Span);
        if (!_mayRespell && RespelledNames.FirstIn(stored, written.Span, Rewrite) is var (name, respelled))
        {
            return $"the write would rename the field {name} to {respelled}: keep the stored name with "
                + "[JsonPropertyName] or a naming policy, or migrate it with the codec's AllowRespelling()";
        }
        if (_precision is not { } precision) return null;
        if (RoundedNumbers.FirstIn(stored, written.Span, Rewrite, precision) is not { } number) return null;
        return $"the write would round the stored number {number.Text} of the field '{number.Field}': "
            + "give that member a type with more digits, or make it a JsonElement";

        byte[] Rewrite() => StateOf(Decode(bytes));
    }

    // Populating a collection runs its handlers, which may change another member. Writes refuse such a value, but
    // another codec may have stored it.
    private StateDifference? ChangeByRead(T value)
    {
        var json = StateOf(value);
        var copy = JsonSerializer.Deserialize(json, _withoutDerived.Value)!;
        return StateOf(copy).AsSpan().SequenceEqual(json) ? null : StateComparer.Compare(value, copy, _layouts);
    }

    private byte[] StateOf(T value) => JsonSerializer.SerializeToUtf8Bytes(value, _withoutDerived.Value);

    private T Read(byte[] json) =>
        JsonSerializer.Deserialize(json, _readingContract) ?? throw JsonValues.NullValue(typeof(T));

    /// <returns>Null if a read of the JSON restores the value.</returns>
    private string? RefusalOf(T value, byte[] json)
    {
        var copy = Read(json);
        if (StateComparer.AreEqual(value, copy, _layouts)) return null;

        // Serializing has filled the value's lazy caches. Fill those of the copy too, and compare again.
        JsonSerializer.SerializeToUtf8Bytes(copy, _contract);
        if (StateComparer.Compare(value, copy, _layouts) is not { } difference) return null;

        var name = TypeNames.Of(typeof(T));
        if (ChangeSince(json, value) is not { } change)
            return $"the write would lose {name}{difference.Path}: {difference.Explanation}";
        return $"{name}{change.Path} changed during the write. Write a copy that no other thread changes, and copy " +
            "a sequence that can be read only once into a list.";
    }

    // Other bytes alone prove no change, because a derived member may follow the clock.
    private StateDifference? ChangeSince(byte[] json, T value)
    {
        var later = JsonSerializer.SerializeToUtf8Bytes(value, _contract);
        if (later.AsSpan().SequenceEqual(json)) return null;
        var earlierCopy = Read(json);
        var change = StateComparer.Compare(Read(later), earlierCopy, _layouts);
        // A field that each read initializes anew, such as a Guid, differs without any change.
        return StateComparer.AreEqual(Read(json), earlierCopy, _layouts) ? change : null;
    }
}
