using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>What a read can restore of one type. Computed once, from the serializer's contract.</summary>
internal sealed class JsonShape
{
    private const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public;

    private static readonly Type[] Stacks =
        [typeof(Stack), typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    private readonly bool _isWriteOnly;
    private bool? _isAlwaysWhole;

    public JsonShape(JsonTypeInfo contract, JsonShapes shapes)
    {
        (Contract, Shapes) = (contract, shapes);
        Type = contract.Type;
        if (contract.Kind == JsonTypeInfoKind.None)
        {
            // The built-in converter for object writes the value by the contract of its run-time type.
            IsUntyped = Type == typeof(object) && IsFramework(contract.Converter.GetType());
            HasConverter = !IsUntyped;
            return;
        }
        // An F# option has the contract kind of its element, and is null or holds one such element.
        IsOption = Type.FullName?.StartsWith("Microsoft.FSharp.Core.FSharp", StringComparison.Ordinal) == true
            && contract.ElementType is not null;
        if (IsOption) return;
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            CanCreate = CanReadEmptyCollection();
            IsStack = JsonFields.Lineage(Type)
                .Any(type => Stacks.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type));
            Unwritten = [.. JsonFields.Of(Type).Where(IsCollectionProperty)];
            return;
        }

        CanCreate = contract.CreateObject is not null || HasBoundConstructor();
        Members =
        [
            .. contract.Properties.Where(property => property.Get is not null)
                .Select(property => new JsonMember(property, this)),
        ];
        var uncovered = UncoveredFields();
        HasHiddenState = uncovered.Any(field => !field.IsPublic);
        _isWriteOnly = uncovered.Length > 0 && Members.All(member => member.Source == JsonMemberSource.Computed);
        IsOpaque = _isWriteOnly || (uncovered.Length > 0 && IsFramework(Type));
        Unwritten = [.. uncovered.Where(field => field.IsPublic || IsOpaque)];
    }

    public JsonTypeInfo Contract { get; }

    public JsonShapes Shapes { get; }

    public Type Type { get; }

    /// <summary>The type's name without its number of type parameters.</summary>
    public string Name => Type.Name.Split('`')[0];

    /// <summary>Whether a converter writes the type. The codec trusts it to read what it writes.</summary>
    public bool HasConverter { get; }

    /// <summary>Whether the type is object, which is read as a JsonElement.</summary>
    public bool IsUntyped { get; }

    /// <summary>Whether the type is an F# option or voption.</summary>
    public bool IsOption { get; }

    /// <summary>The members that are written and restored, and whose fields are known.</summary>
    public JsonMember[] Stored => field ??= Array.FindAll(Members, member => member.Storage is not null
        && (member.Source == JsonMemberSource.Serializer || !Contract.Options.IgnoreReadOnlyProperties));

    /// <summary>The members that reads restore, and whose values could lose data of their own.</summary>
    public JsonMember[] Nested => field ??= Array.FindAll(
        Members, member => member.Source != JsonMemberSource.Computed && !member.HasConverter && !member.Shape.HasConverter);

    /// <summary>Whether every instance of exactly this type is restored whole, so that a write need not look into it.</summary>
    public bool IsAlwaysWhole => _isAlwaysWhole ??= Contract.Kind == JsonTypeInfoKind.Object && !IsOption && CanCreate
        && Unwritten.Length == 0 && Nested.Length == 0
        && Members.All(member => member.Source == JsonMemberSource.Serializer
            || (!HasHiddenState && member.Source != JsonMemberSource.CollectionField));

    /// <summary>The members that are written.</summary>
    public JsonMember[] Members { get; } = [];

    /// <summary>Fields that hold data but are not written, so a write needs them to have their initial values.</summary>
    public FieldInfo[] Unwritten { get; } = [];

    /// <summary>Whether the serializer can create an instance of exactly this type.</summary>
    public bool CanCreate { get; } = true;

    /// <summary>The serializer reads a stack in reverse order.</summary>
    public bool IsStack { get; }

    /// <summary>Whether some private field belongs to no member.</summary>
    public bool HasHiddenState { get; }

    /// <summary>Whether the members do not describe the fields, as in NodaTime's Instant and in StringBuilder.</summary>
    public bool IsOpaque { get; }

    /// <summary>The shape of a collection's elements or a dictionary's values; otherwise null.</summary>
    public JsonShape? Element => field ??= Contract.ElementType is { } element ? Shapes.Of(element) : null;

    /// <summary>An interface or abstract class for which no document names an implementation.</summary>
    public bool IsAbstract => Contract.Kind == JsonTypeInfoKind.Object && Type.IsAbstract && !DerivedTypes.Any();

    /// <summary>The derived types that have a discriminator.</summary>
    public IEnumerable<Type> DerivedTypes => (Contract.PolymorphismOptions?.DerivedTypes ?? [])
        .Where(derived => derived.TypeDiscriminator is not null).Select(derived => derived.DerivedType);

    /// <summary>Whether a read of this type can produce a value at all.</summary>
    public bool IsReadable => (CanCreate && !_isWriteOnly) || DerivedTypes.Any();

    /// <summary>Libraries are usually signed, and applications are not. Decides only which cure a message names.</summary>
    public bool IsFromLibrary => Type.Assembly.GetName().GetPublicKeyToken() is { Length: > 0 };

    /// <summary>Whether the serializer can create this type, its elements and all nested types.</summary>
    public bool CanCreateAll(HashSet<JsonShape> visited)
    {
        if (!visited.Add(this)) return true;
        if (!CanCreate && !DerivedTypes.Any()) return false;
        var nested = Members.Where(member => member is { Source: JsonMemberSource.Serializer, HasConverter: false })
            .Select(member => member.Property.PropertyType)
            .Concat(DerivedTypes);
        return Element?.CanCreateAll(visited) != false && nested.All(type => Shapes.Of(type).CanCreateAll(visited));
    }

    /// <summary>The ancestor that the application wants stored for a subclass; null if that loses a field.</summary>
    public JsonShape? FallbackFor(Type subclass)
    {
        var ancestor = Contract.PolymorphismOptions?.UnknownDerivedTypeHandling switch
        {
            JsonUnknownDerivedTypeHandling.FallBackToBaseType => Type,
            JsonUnknownDerivedTypeHandling.FallBackToNearestAncestor =>
                JsonFields.Lineage(subclass).FirstOrDefault(type => type == Type || DerivedTypes.Contains(type)),
            _ => null,
        };
        if (ancestor is null || JsonFields.Of(subclass).Count() != JsonFields.Of(ancestor).Count()) return null;
        return Shapes.Of(ancestor);
    }

    public static bool IsFramework(Type type) => $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    private static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()
        is { Condition: JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting };

    // Playlist : List<Song> { Title { get; set; } }
    private static bool IsCollectionProperty(FieldInfo field)
    {
        if (IsFramework(field.DeclaringType!)) return false;
        if (field.IsPublic) return !IsIgnored(field);
        return field.DeclaringType!.GetProperties(Public).Any(property => !IsIgnored(property)
            && (JsonFields.BackingFieldOf(property) == field || (property.CanWrite && JsonFields.IsNamed(field, property))));
    }

    private FieldInfo[] UncoveredFields()
    {
        var covering = Members.Where(member => member.Source is not (JsonMemberSource.Computed or JsonMemberSource.ScalarField))
            .Select(member => member.Property.AttributeProvider).OfType<MemberInfo>()
            .Concat(Type.GetMembers(Public | BindingFlags.NonPublic).Where(IsIgnored))
            .ToList();
        return
        [
            .. JsonFields.Of(Type).Where(field => !field.FieldType.IsAssignableTo(typeof(Delegate))
                && !covering.Exists(member => field.IsPublic ? member.Name == field.Name : JsonFields.IsNamed(field, member))),
        ];
    }

    private bool HasBoundConstructor()
    {
        var bound = Contract.Properties.Count(property => property.AssociatedParameter is { IsMemberInitializer: false });
        return !Type.IsAbstract && Contract.ConstructorAttributeProvider is ConstructorInfo constructor
            && constructor.GetParameters().Length == bound;
    }

    private bool CanReadEmptyCollection()
    {
        try
        {
            JsonSerializer.Deserialize(Contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", Contract);
            return true;
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            return false;
        }
    }
}
