using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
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
        Reading = Modified(JsonSetters.AddTo);
        ReadingWithoutCallbacks = Modified(AddSettersWithoutCallback);
        Comparing = Modified(PrepareForComparison, new UntypedConverter(), new JsonLocalTimes());
    }

    /// <summary>The application's options, with a contract for every type.</summary>
    public JsonSerializerOptions Plain { get; }

    /// <summary>Options that also restore the members which System.Text.Json writes but does not read.</summary>
    public JsonSerializerOptions Reading { get; }

    /// <summary>As <see cref="Reading"/>, but the model's IJsonOnDeserialized does not run.</summary>
    public JsonSerializerOptions ReadingWithoutCallbacks { get; }

    /// <summary>Options that write only the members which a read must restore.</summary>
    public JsonSerializerOptions Comparing { get; }

    public JsonShape Of(Type type) => _shapes.GetOrAdd(type, static (type, shapes) => shapes.Create(type), this);

    private static void AddSettersWithoutCallback(JsonTypeInfo contract, JsonShape shape)
    {
        contract.OnDeserialized = null;
        JsonSetters.AddTo(contract, shape);
    }

    private static void PrepareForComparison(JsonTypeInfo contract, JsonShape shape)
    {
        RemoveUnreadMembers(contract, shape);
        // A converter of the application takes the place of JsonLocalTimes.
        foreach (var property in contract.Properties)
        {
            if (property.Get is not { } get) continue;
            if (property.PropertyType != typeof(DateTime) && property.PropertyType != typeof(DateTime?)) continue;
            property.Get = owner => get(owner) is DateTime time ? JsonLocalTimes.Normalize(time) : null;
        }
    }

    private static void RemoveUnreadMembers(JsonTypeInfo contract, JsonShape shape)
    {
        var unread = shape.Members.Where(member => member.Source == JsonMemberSource.Computed || member.MayBeUnreadable)
            .Select(member => member.Property.Name)
            .ToHashSet();
        foreach (var property in contract.Properties.Where(property => unread.Contains(property.Name)).ToArray())
            contract.Properties.Remove(property);
    }

    private JsonShape Create(Type type)
    {
        var contract = Plain.GetTypeInfo(type);
        return contract.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } underlying
            ? Of(underlying)
            : new JsonShape(contract, this);
    }

    private JsonSerializerOptions Modified(Action<JsonTypeInfo, JsonShape> modify, params JsonConverter[] converters)
    {
        var resolver = Plain.TypeInfoResolver!.WithAddedModifier(contract =>
        {
            // The contract of a nullable struct or an F# option has an element type, and no members of its own.
            if (contract is { Kind: JsonTypeInfoKind.Object, ElementType: null }) modify(contract, Of(contract.Type));
        });
        var options = new JsonSerializerOptions(Plain) { TypeInfoResolver = resolver };
        // They come after those of the application, which therefore win.
        foreach (var converter in converters) options.Converters.Add(converter);
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Writes a placeholder for a member of type object. A read keeps its JSON whole, in a JsonElement.</summary>
    private sealed class UntypedConverter : JsonConverter<object>
    {
        public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonElement.ParseValue(ref reader);

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) => writer.WriteNullValue();
    }
}
