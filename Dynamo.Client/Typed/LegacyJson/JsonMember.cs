using System.Collections;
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
        var creation = property.ObjectCreationHandling ?? owner.Contract.PreferredPropertyObjectCreationHandling
            ?? owner.Contract.Options.PreferredObjectCreationHandling;
        PrefersPopulate = !IsScalar(property) && creation == JsonObjectCreationHandling.Populate;
        (Source, Field) = SourceOf(property);
        // Only the serializer can restore a getter whose field is unknown, by populating what it returns.
        if (Source == JsonMemberSource.Computed && PrefersPopulate && MayBePopulated) Source = JsonMemberSource.Serializer;
        if (Source != JsonMemberSource.Computed) Storage = Field ?? StorageOf(property);
    }

    public JsonPropertyInfo Property { get; }

    public JsonShape Owner { get; }

    public JsonMemberSource Source { get; }

    /// <summary>The field that a read assigns, if <see cref="Source"/> names one.</summary>
    public FieldInfo? Field { get; }

    /// <summary>The field that holds the value of a restored member, if it is known.</summary>
    public FieldInfo? Storage { get; }

    /// <summary>Whether the application has asked the serializer to populate the member.</summary>
    public bool PrefersPopulate { get; }

    /// <summary>Whether the codec restores a collection here, and fills the model's own instance if it can.</summary>
    public bool MayBeFilled => !IsScalar(Property) && !Property.IsExtensionData
        && Property.PropertyType.IsAssignableTo(typeof(IEnumerable))
        && (Field is not null || (Source == JsonMemberSource.Setter && PrefersPopulate));

    /// <summary>Whether the member's type cannot be created, so that only the serializer's populating restores it.</summary>
    public bool NeedsPopulate => PrefersPopulate && MayBePopulated && MayBeUnreadable && !Shape.CanCreate && !Shape.IsAbstract;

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

    // The serializer populates objects and mutable collections, but no array, read-only interface or immutable collection.
    private bool MayBePopulated
    {
        get
        {
            var type = Property.PropertyType;
            if (!type.IsAssignableTo(typeof(IEnumerable))) return true;
            if (type.IsInterface) return JsonCollections.ElementOf(type) is not null;
            return !type.IsArray && type.Namespace != "System.Collections.Immutable"
                && !type.Name.StartsWith("ReadOnly", StringComparison.Ordinal);
        }
    }

    public object? ValueIn(object owner) => Property.Get!(owner);

    /// <summary>The object behind a member that the codec restores. Null for a lazy cache that is still empty.</summary>
    public object? HeldIn(object owner)
    {
        if (Field is null)
        {
            // A getter that makes copies holds nothing that could be filled.
            var value = ValueIn(owner);
            return ReferenceEquals(value, ValueIn(owner)) ? value : null;
        }
        // A populated collection is state even if its getter creates it lazily.
        if (PrefersPopulate && MayBePopulated) ValueIn(owner);
        return Field.GetValue(owner);
    }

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

    private static bool IsScalar(JsonPropertyInfo property) =>
        property.PropertyType.IsValueType || property.PropertyType == typeof(string);

    private static FieldInfo? StorageOf(JsonPropertyInfo property) => property.AttributeProvider is PropertyInfo member
        ? JsonFields.BackingFieldOf(member) ?? JsonFields.ReturnedBy(member)
        : property.AttributeProvider as FieldInfo;

    private static (JsonMemberSource, FieldInfo?) SourceOf(JsonPropertyInfo property)
    {
        if (property.Set is not null || property.AssociatedParameter is not null) return (JsonMemberSource.Serializer, null);

        return property.AttributeProvider switch
        {
            FieldInfo field => (JsonMemberSource.BackingField, field),
            PropertyInfo { SetMethod.IsPublic: false } => (JsonMemberSource.Setter, null),
            PropertyInfo { CanWrite: true } => (JsonMemberSource.Computed, null),
            PropertyInfo getter when JsonFields.BackingFieldOf(getter) is { } field => (JsonMemberSource.BackingField, field),
            PropertyInfo getter when JsonFields.CollectionBehind(getter) is { } field =>
                (JsonMemberSource.CollectionField, field),
            PropertyInfo getter when IsScalar(property) && JsonFields.ReturnedBy(getter) is { } field =>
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
