using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>The <see cref="JsonShape"/> of each type under one set of serializer options.</summary>
internal sealed class JsonShapes
{
    private readonly ConcurrentDictionary<Type, JsonShape> _shapes = [];

    public JsonShapes(JsonSerializerOptions writing)
    {
        // A generated context lacks the types that only reads need: JsonElement, and those of private fields.
        var resolver = JsonTypeInfoResolver.Combine(writing.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        Plain = new(writing) { TypeInfoResolver = resolver };
        Plain.MakeReadOnly();
        Reading = new(writing) { TypeInfoResolver = resolver.WithAddedModifier(AddSetters) };
        Reading.MakeReadOnly();
    }

    /// <summary>The application's options, with a contract for every type.</summary>
    public JsonSerializerOptions Plain { get; }

    /// <summary>Options that also restore the members which System.Text.Json writes but does not read.</summary>
    public JsonSerializerOptions Reading { get; }

    public JsonShape Of(Type type) => _shapes.GetOrAdd(type, static (type, shapes) => shapes.Create(type), this);

    private JsonShape Create(Type type)
    {
        var contract = Plain.GetTypeInfo(type);
        return contract.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } underlying
            ? Of(underlying)
            : new JsonShape(contract, this);
    }

    private void AddSetters(JsonTypeInfo contract)
    {
        if (contract.Kind == JsonTypeInfoKind.Object && Nullable.GetUnderlyingType(contract.Type) is null)
            JsonSetters.AddTo(contract, Of(contract.Type));
    }
}
