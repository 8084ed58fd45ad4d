using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>The serializer options of the document codec, and its few changes to the serializer's contracts.</summary>
internal sealed class DocumentContracts
{
    private readonly Type _derivedAttribute;

    /// <param name="webOptions">The options to start from. They are copied.</param>
    /// <param name="derivedAttribute">The attribute that marks a member as written but never read.</param>
    public DocumentContracts(JsonSerializerOptions webOptions, Type derivedAttribute)
    {
        _derivedAttribute = derivedAttribute;
        // A generated context lacks the types of private fields, which the write check also visits.
        var resolver = JsonTypeInfoResolver.Combine(webOptions.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        Options = new JsonSerializerOptions(webOptions)
        {
            AllowOutOfOrderMetadataProperties = true,
            IncludeFields = true,
            IgnoreReadOnlyProperties = false,
            IgnoreReadOnlyFields = false,
            TypeInfoResolver = resolver.WithAddedModifier(Adjust),
        };
        Options.MakeReadOnly();
    }

    public JsonSerializerOptions Options { get; }

    /// <summary>Whether the application has asked not to store the member.</summary>
    public static bool IsIgnored(ICustomAttributeProvider? member) =>
        IgnoreConditionOf(member) is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting;

    /// <summary>Whether each new instance of the owner holds its own, empty object in this member.</summary>
    public static bool StartsFresh(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (owner.CreateObject is not { } create || property.Get is not { } get) return false;
        var instance = create();
        if (get(instance) is not { } initial) return false;
        // A read would populate the getter's copy, and not the member.
        var isCopied = !property.PropertyType.IsValueType && !ReferenceEquals(initial, get(instance));
        var isShared = ReferenceEquals(initial, get(create()));
        var isFilled = initial is IEnumerable elements && elements.Cast<object?>().Any();
        return !isCopied && !isShared && !isFilled;
    }

    /// <summary>Whether a read fills the member's initial object, and does not replace it.</summary>
    public static bool IsPopulated(JsonPropertyInfo property, JsonTypeInfo owner) =>
        (property.ObjectCreationHandling ?? PreferenceOf(owner)) == JsonObjectCreationHandling.Populate;

    /// <summary>Whether the application has declared that the member follows from the others.</summary>
    public bool IsDerived(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is not MemberInfo member) return false;
        return Attribute.IsDefined(member, _derivedAttribute, inherit: true)
            || IgnoreConditionOf(member) == JsonIgnoreCondition.WhenReading;
    }

    /// <summary>A copy of <see cref="Options"/> that writes no derived member, and any floating-point value.</summary>
    public JsonSerializerOptions WithoutDerived() => new(Options)
    {
        NumberHandling = Options.NumberHandling | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        TypeInfoResolver = Options.TypeInfoResolver!.WithAddedModifier(contract =>
        {
            foreach (var property in contract.Properties.Where(IsDerived)) property.Get = null;
        }),
    };

    // As in the serializer, neither an override nor a derived type inherits [JsonIgnore].
    private static JsonIgnoreCondition? IgnoreConditionOf(ICustomAttributeProvider? member) =>
        (member as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>(inherit: false)?.Condition;

    private static bool MayBeOmitted(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var condition = IgnoreConditionOf(property.AttributeProvider) ?? IgnoreConditionOf(owner.Type)
            ?? property.Options.DefaultIgnoreCondition;
        if (condition != JsonIgnoreCondition.WhenWritingNull) return condition != JsonIgnoreCondition.Never;
        // A reference may be null whatever its annotation says.
        return !property.PropertyType.IsValueType || Nullable.GetUnderlyingType(property.PropertyType) is not null;
    }

    private static void UseNonPublicSetter(JsonPropertyInfo property)
    {
        if (property.Set is not null || property.AttributeProvider is not PropertyInfo { SetMethod: { } method }) return;
        var setter = MethodInvoker.Create(method);
        property.Set = (owner, value) => setter.Invoke(owner, value);
    }

    private static JsonObjectCreationHandling PreferenceOf(JsonTypeInfo owner) =>
        owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling;

    private static void ApplyPopulatePreference(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.ObjectCreationHandling is not null || !IsPopulated(property, owner)) return;
        if (property.Set is not null)
        {
            // Populating would add the stored elements to the initial ones, or to a collection that objects share.
            if (!StartsFresh(property, owner)) property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
        }
        else if (!property.PropertyType.IsValueType && property.PropertyType != typeof(string))
        {
            // The serializer silently skips a member that it would prefer to populate but cannot. Now it throws.
            property.ObjectCreationHandling = JsonObjectCreationHandling.Populate;
        }
    }

    private void Adjust(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object) return;
        foreach (var property in contract.Properties.ToArray()) Adjust(property, contract);
    }

    private void Adjust(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.AssociatedParameter is not null)
        {
            if (MayBeOmitted(property, owner)) property.IsRequired = false;
        }
        else if (IgnoreConditionOf(property.AttributeProvider) == JsonIgnoreCondition.Always)
        {
            // The serializer would drop a stored field of this name. Without the member, that field counts as unknown.
            owner.Properties.Remove(property);
        }
        else if (IsDerived(property))
        {
            property.Set = null;
            property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
        }
        else if (property.Get is not null)
        {
            UseNonPublicSetter(property);
            if (!property.IsExtensionData) ApplyPopulatePreference(property, owner);
        }
    }
}
