using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Where the instances of a type keep their state.</summary>
internal enum StateKind
{
    /// <summary>In one value, which <see cref="object.Equals(object)"/> compares exactly.</summary>
    Primitive,

    /// <summary>Wherever the type's converter finds it.</summary>
    Converted,

    /// <summary>In fields.</summary>
    Fields,

    /// <summary>In elements, and in the fields that an application has added to the collection.</summary>
    Collection,

    /// <summary>In the elements of a <see cref="Memory{T}"/> or a <see cref="ReadOnlyMemory{T}"/>.</summary>
    Memory,
}

/// <summary>The state of the instances of exactly one type.</summary>
/// <param name="Type">The run-time type.</param>
/// <param name="Kind">Where the state is.</param>
/// <param name="Fields">The fields whose values a read must restore.</param>
/// <param name="Events">The fields that hold the subscribers of events.</param>
internal sealed record StateLayout(Type Type, StateKind Kind, StateField[] Fields, StateField[] Events)
{
    /// <summary>Whether the application has declared that equal JSON is enough, whatever else differs.</summary>
    public bool IsComparedByJson { get; init; }

    /// <summary>Whether this is a lookup of the framework, whose JSON lacks its keys.</summary>
    public bool IsLookup { get; } = StateLayouts.IsFramework(Type) && Array.Exists(
        Type.GetInterfaces(), type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ILookup<,>));
}

/// <param name="Info">The field.</param>
/// <param name="Name">The name in messages: that of the auto-property, if the field backs one.</param>
/// <param name="Difference">What another value in the field means, and its cure.</param>
internal sealed record StateField(FieldInfo Info, string Name, StateDifference Difference);

/// <summary>Finds and caches the <see cref="StateLayout"/> of each type under one set of serializer options.</summary>
/// <param name="options">The codec's options.</param>
/// <param name="comparedByJson">The types for which the application has declared that equal JSON is enough.</param>
internal sealed class StateLayouts(JsonSerializerOptions options, HashSet<Type> comparedByJson)
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly ConcurrentDictionary<Type, StateLayout> _layouts = [];

    public JsonSerializerOptions Options => options;

    public static bool IsFramework(Type type)
    {
        var prefix = $"{type.Namespace}.";
        return prefix.StartsWith("System.", StringComparison.Ordinal)
            || prefix.StartsWith("Microsoft.FSharp.", StringComparison.Ordinal);
    }

    public StateLayout Of(Type type) => _layouts.GetOrAdd(
        type,
        static (type, layouts) => layouts.Create(type) with { IsComparedByJson = layouts.IsComparedByJson(type) },
        this);

    // All instance fields that are not ignored, each with the auto-property that it backs.
    private static IEnumerable<(FieldInfo Field, PropertyInfo? Property)> FieldsOf(Type type)
    {
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            var properties = declaring.GetProperties(Declared);
            foreach (var field in declaring.GetFields(Declared))
            {
                var property = Array.Find(properties, property => field.Name == $"<{property.Name}>k__BackingField");
                if (DocumentContracts.IsIgnored(field) || DocumentContracts.IsIgnored(property)) continue;
                yield return (field, property);
            }
        }
    }

    // Two collections with equal elements may differ in capacity, version or tree shape.
    private static bool IsCollectionInternal(FieldInfo field, PropertyInfo? autoProperty)
    {
        var declaring = field.DeclaringType!;
        // The C# and F# compilers give their iterators and collection expressions names that no source can spell.
        var isGenerated = declaring.Name.AsSpan().ContainsAny('<', '@');
        if (IsFramework(declaring) || isGenerated) return true;
        if (autoProperty is not null || field.IsPublic) return false;

        // A class that implements the collection itself keeps the elements in a collection field.
        var implementsCollection = declaring.BaseType?.IsAssignableTo(typeof(IEnumerable)) != true;
        return implementsCollection && field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable));
    }

    // This chooses only the message of a refusal, and never whether a value is refused.
    private static StateDifference DifferenceIn(string name, JsonTypeInfo? owner)
    {
        var member = owner?.Properties
            .FirstOrDefault(property => (property.AttributeProvider as MemberInfo)?.Name == name);
        if (member is null) return StateDifference.OfUnstoredField;
        var isRead = member.Set is not null
            || member.AssociatedParameter is not null
            || member.ObjectCreationHandling == JsonObjectCreationHandling.Populate;
        if (!isRead) return StateDifference.OfDerivedMember;
        return member.CustomConverter is null ? StateDifference.OfStoredMember : StateDifference.OfConvertedMember;
    }

    private static StateKind KindOf(Type type, JsonTypeInfo? contract)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || type == typeof(Pointer)) return StateKind.Primitive;
        // The serializer's converter for a multidimensional array only throws.
        if (type is { IsArray: true, IsSZArray: false }) return StateKind.Collection;
        if (contract?.Kind == JsonTypeInfoKind.None) return StateKind.Converted;
        if (type.IsAssignableTo(typeof(IEnumerable))) return StateKind.Collection;

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        return definition == typeof(Memory<>) || definition == typeof(ReadOnlyMemory<>) ? StateKind.Memory : StateKind.Fields;
    }

    private StateLayout Create(Type type)
    {
        var contract = ContractOf(type);
        var kind = KindOf(type, contract);
        if (kind is not (StateKind.Fields or StateKind.Collection)) return new StateLayout(type, kind, [], []);

        List<StateField> fields = [];
        List<StateField> events = [];
        foreach (var (field, property) in FieldsOf(type))
        {
            var name = property?.Name ?? field.Name;
            var difference = kind == StateKind.Collection
                ? StateDifference.OfCollectionField
                : DifferenceIn(name, contract);
            var state = new StateField(field, name, difference);
            if (field.FieldType.IsAssignableTo(typeof(Delegate)))
            {
                // Some of the framework's collections keep an event in a field of another name.
                var isEvent = kind == StateKind.Collection || field.DeclaringType!.GetEvent(field.Name, Declared) is not null;
                if (isEvent) events.Add(state);
            }
            else if (kind == StateKind.Fields || !IsCollectionInternal(field, property))
            {
                fields.Add(state);
            }
        }
        return new StateLayout(type, kind, [.. fields], [.. events]);
    }

    private bool IsComparedByJson(Type type)
    {
        List<Type> supertypes = [.. type.GetInterfaces()];
        for (var ancestor = type; ancestor is not null; ancestor = ancestor.BaseType) supertypes.Add(ancestor);
        return supertypes.Exists(supertype => comparedByJson.Contains(supertype)
            || (supertype.IsGenericType && comparedByJson.Contains(supertype.GetGenericTypeDefinition())));
    }

    private JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return options.GetTypeInfo(type);
        }
        // A private field may hold a type that the serializer rejects. Its fields can still be compared.
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            return null;
        }
    }
}
