using System.Buffers.Binary;
using System.Reflection;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Finds the fields behind a model's properties.</summary>
internal static class JsonFields
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The type and its base types.</summary>
    public static IEnumerable<Type> Lineage(Type? type) => type is null ? [] : Lineage(type.BaseType).Prepend(type);

    /// <summary>All instance fields, inherited private ones too.</summary>
    public static IEnumerable<FieldInfo> Of(Type type) => Lineage(type).SelectMany(one => one.GetFields(Declared));

    /// <summary>The field's name without the decoration that the compiler gives to its own fields.</summary>
    public static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    /// <summary>Whether the names are equal apart from case and leading underscores.</summary>
    public static bool IsNamed(FieldInfo field, MemberInfo member) =>
        NameOf(field).TrimStart('_').Equals(member.Name.TrimStart('_'), StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the value is the default of the field's type.</summary>
    public static bool IsDefault(FieldInfo field, object? value) =>
        Equals(value, field.FieldType.IsValueType ? Activator.CreateInstance(field.FieldType) : null);

    public static FieldInfo? BackingFieldOf(PropertyInfo property) =>
        property.DeclaringType?.GetField($"<{property.Name}>k__BackingField", Declared);

    /// <summary>The field <c>_lines</c> for a property <c>Lines</c> with the same elements.</summary>
    public static FieldInfo? CollectionBehind(PropertyInfo property) =>
        property.DeclaringType?.GetFields(Declared).FirstOrDefault(field =>
            IsNamed(field, property)
            && field != BackingFieldOf(property)
            && JsonCollections.ElementOf(field.FieldType) is { } element
            && property.PropertyType.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(element)));

    /// <summary>The field of a getter that does nothing but return it.</summary>
    public static FieldInfo? ReturnedBy(PropertyInfo property)
    {
        // The IL is "ldarg.0, ldfld TOKEN, ret". A debug build passes the value of a block body through a local.
        var token = property.GetMethod?.GetMethodBody()?.GetILAsByteArray() switch
        {
            [0x02, 0x7B, .. { Length: 4 } operand, 0x2A] => operand,
            [0x00, 0x02, 0x7B, .. { Length: 4 } operand, 0x0A, 0x2B, 0x00, 0x06, 0x2A] => operand,
            _ => null,
        };
        if (token is null) return null;
        var typeArguments = property.DeclaringType!.GetGenericArguments();
        var field = property.Module.ResolveField(BinaryPrimitives.ReadInt32LittleEndian(token), typeArguments, null);
        return field?.FieldType == property.PropertyType ? field : null;
    }
}
