using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed;

/// <summary>Makes reads fill the members that System.Text.Json writes but skips when it reads.</summary>
internal static class JsonMembers
{
    public const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>A modifier of contracts.</summary>
    public static void AddSetters(JsonTypeInfo type)
    {
        foreach (var property in SkippedIn(type))
            if (SetterOf(property) is { } set) property.Set = set;
    }

    public static IEnumerable<JsonPropertyInfo> SkippedIn(JsonTypeInfo type) => type.Properties.Where(property =>
        property is { Get: not null, Set: null, AssociatedParameter: null }
        && (IsScalar(property.PropertyType) || JsonObjectCreationHandling.Populate != (property.ObjectCreationHandling
            ?? type.PreferredPropertyObjectCreationHandling ?? type.Options.PreferredObjectCreationHandling)));

    public static bool IsScalar(Type type) => type.IsValueType || type == typeof(string);

    public static FieldInfo? BackingFieldOf(PropertyInfo property) =>
        property.DeclaringType?.GetField($"<{property.Name}>k__BackingField", Declared);

    /// <returns>Null: the member is computed.</returns>
    public static Action<object, object?>? SetterOf(JsonPropertyInfo member) => member.AttributeProvider switch
    {
        FieldInfo field => (owner, value) => Fill(field, owner, value),
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property when BackingFieldOf(property) is { } field => (owner, value) => Fill(field, owner, value),
        PropertyInfo property when CollectionBehind(property) is { } field =>
            (owner, value) => FillUnlessCache(field, owner, value),
        _ => null,
    };

    // IReadOnlyList<Line> Lines => _lines
    private static FieldInfo? CollectionBehind(PropertyInfo property) =>
        property.DeclaringType?.GetFields(Declared).FirstOrDefault(field =>
            field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase)
            && ElementOf(field.FieldType) is { } element
            && property.PropertyType.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(element)));

    private static Type? ElementOf(Type collection) => collection.GetInterfaces().Append(collection)
        .FirstOrDefault(type =>
            type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ICollection<>))?.GenericTypeArguments[0];

    // A field that starts as null may be a cache, which the stored elements could outdate.
    private static void FillUnlessCache(FieldInfo field, object owner, object? value)
    {
        if (field.GetValue(owner) is not null) Fill(field, owner, value);
    }

    // A list is replaced, since the initial one may be shared. Other collections keep their comparers and subscribers.
    private static void Fill(FieldInfo field, object owner, object? value)
    {
        var initial = field.GetValue(owner);
        if (initial is not null && ElementOf(initial.GetType()) is { } element)
        {
            if (value is not IEnumerable elements) return;
            var collection = typeof(ICollection<>).MakeGenericType(element);
            if (!(initial.GetType() == typeof(List<>).MakeGenericType(element) && field.FieldType.IsInstanceOfType(value))
                && collection.GetProperty(nameof(IList.IsReadOnly))!.GetValue(initial) is false)
            {
                collection.GetMethod(nameof(IList.Clear))!.Invoke(initial, null);
                var add = collection.GetMethod(nameof(IList.Add))!;
                foreach (var one in elements) add.Invoke(initial, [one]);
                return;
            }
        }
        field.SetValue(owner, value);
    }
}
