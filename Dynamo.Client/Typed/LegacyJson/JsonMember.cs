using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>How a read restores a member.</summary>
internal enum JsonMemberSource
{
    /// <summary>System.Text.Json does: by a public setter or a constructor parameter.</summary>
    Serializer,

    /// <summary>By a private setter.</summary>
    Setter,

    /// <summary>By the field of a get-only auto-property, or a read-only field.</summary>
    BackingField,

    /// <summary>By the collection in the field of the same name: <c>Lines => _lines.AsReadOnly()</c>.</summary>
    CollectionField,

    /// <summary>By the field that the getter returns: <c>IsPaid => _paid</c>.</summary>
    ScalarField,

    /// <summary>Not at all: the member follows from the others.</summary>
    Computed,
}

/// <summary>A member that is written, and how a read restores it.</summary>
internal sealed class JsonMember
{
    private bool? _mayBeUnreadable;

    public JsonMember(JsonPropertyInfo property, JsonShape owner)
    {
        (Property, Owner) = (property, owner);
        (Source, Field) = SourceOf(property, owner.Contract);
    }

    public JsonPropertyInfo Property { get; }

    public JsonShape Owner { get; }

    public JsonMemberSource Source { get; }

    /// <summary>The field that a read assigns, if <see cref="Source"/> names one.</summary>
    public FieldInfo? Field { get; }

    /// <summary>The type's and the member's name in C#.</summary>
    public string Name => $"{Owner.Name}.{(Property.AttributeProvider as MemberInfo)?.Name ?? Property.Name}";

    public bool HasConverter => Property.CustomConverter is not null || Property.IsExtensionData;

    /// <summary>The type that is read: the member's own, or that of the collection behind it.</summary>
    public JsonShape Shape => field ??= ShapeToRead();

    public bool IsReadAsField => Source == JsonMemberSource.CollectionField && Shape.Type != Property.PropertyType;

    /// <summary>Whether the codec restores the member, and some values of its type cannot be deserialized.</summary>
    public bool MayBeUnreadable => _mayBeUnreadable ??=
        Source is not (JsonMemberSource.Serializer or JsonMemberSource.Computed)
        && !HasConverter
        && !(Shape.IsReadable && Shape.CanCreateAll([]));

    /// <summary>Whether a read is known to find a collection in <see cref="Field"/>, which is then no lazy cache.</summary>
    public bool IsFieldInitialized { get; set; }

    public object? ValueIn(object owner) => Property.Get!(owner);

    /// <returns>False if the value needs a type that cannot be deserialized.</returns>
    public bool TryRead(JsonElement json, out object? value)
    {
        value = null;
        if (!Shape.IsReadable) return false;
        if (json.ValueKind == JsonValueKind.Null) return true;
        try
        {
            value = json.Deserialize(Owner.Shapes.Reading.GetTypeInfo(Shape.Type));
            return true;
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            return false;
        }
    }

    private static (JsonMemberSource, FieldInfo?) SourceOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var isScalar = property.PropertyType.IsValueType || property.PropertyType == typeof(string);
        var creation = property.ObjectCreationHandling ?? owner.PreferredPropertyObjectCreationHandling
            ?? owner.Options.PreferredObjectCreationHandling;
        var isPopulated = !isScalar && creation == JsonObjectCreationHandling.Populate;
        if (property.Set is not null || property.AssociatedParameter is not null || isPopulated)
            return (JsonMemberSource.Serializer, null);

        return property.AttributeProvider switch
        {
            FieldInfo field => (JsonMemberSource.BackingField, field),
            PropertyInfo { SetMethod.IsPublic: false } => (JsonMemberSource.Setter, null),
            PropertyInfo { CanWrite: true } => (JsonMemberSource.Computed, null),
            PropertyInfo getter when JsonFields.BackingFieldOf(getter) is { } field => (JsonMemberSource.BackingField, field),
            PropertyInfo getter when JsonFields.CollectionBehind(getter) is { } field =>
                (JsonMemberSource.CollectionField, field),
            PropertyInfo getter when isScalar && JsonFields.ReturnedBy(getter) is { } field =>
                (JsonMemberSource.ScalarField, field),
            _ => (JsonMemberSource.Computed, null),
        };
    }

    private JsonShape ShapeToRead()
    {
        var declared = Owner.Shapes.Of(Property.PropertyType);
        if (Source != JsonMemberSource.CollectionField || HasConverter || declared.HasConverter) return declared;
        var behind = Owner.Shapes.Of(Field!.FieldType);
        var hasSameJson = behind.Contract.Kind == declared.Contract.Kind && behind.Element == declared.Element;
        return hasSameJson && behind.CanCreate ? behind : declared;
    }
}
