using System.Collections;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Reads and copies collections whose types are known only at run time.</summary>
internal static class JsonCollections
{
    /// <summary>The T of a type that implements <see cref="ICollection{T}"/>; otherwise null.</summary>
    public static Type? ElementOf(Type collection) => collection.GetInterfaces().Append(collection)
        .FirstOrDefault(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ICollection<>))
        ?.GenericTypeArguments[0];

    /// <summary>The elements of a collection; none for anything else.</summary>
    public static IEnumerable<object?> Elements(object? collection) =>
        collection as IEnumerable<object?> ?? (collection as IEnumerable)?.Cast<object?>() ?? [];

    public static IEnumerable Values(object dictionary) => (dictionary as IDictionary)?.Values
        ?? (IEnumerable)Elements(dictionary).Select(pair => pair!.GetType().GetProperty("Value")!.GetValue(pair));

    public static bool IsNullOrEmpty(object? value) => value is null || (value is IEnumerable && !Elements(value).Any());

    public static bool HaveSameElements(object? one, object? other) =>
        ReferenceEquals(one, other) || Elements(one).SequenceEqual(Elements(other));

    public static bool IsReadOnly(object collection) => ElementOf(collection.GetType()) is not { } element
        || typeof(ICollection<>).MakeGenericType(element).GetProperty(nameof(IList.IsReadOnly))!.GetValue(collection) is true;

    /// <summary>
    /// A collection with the elements of <paramref name="stored"/>, and with the type and comparer of
    /// <paramref name="initial"/> where possible. The initial collection may be shared, so it is never changed.
    /// </summary>
    public static object Like(object initial, object stored)
    {
        var type = initial.GetType();
        var comparerProperty = type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer");
        if (comparerProperty is null && stored.GetType() == type) return stored;

        Type[] parameters = comparerProperty is null ? [] : [comparerProperty.PropertyType];
        object?[] comparer = comparerProperty is null ? [] : [comparerProperty.GetValue(initial)];
        if (IsReadOnly(initial))
        {
            var withComparer = stored.GetType().GetMethod("WithComparer", parameters)
                ?? stored.GetType().GetMethod("WithComparers", parameters);
            return withComparer?.Invoke(stored, comparer) ?? stored;
        }

        // A subclass usually passes its comparer to the base constructor itself.
        var created = type.GetConstructor(parameters)?.Invoke(comparer) ?? type.GetConstructor([])?.Invoke(null);
        if (created is null) return stored;
        var collection = typeof(ICollection<>).MakeGenericType(ElementOf(type)!);
        collection.GetMethod(nameof(IList.Clear))!.Invoke(created, null);
        var add = collection.GetMethod(nameof(IList.Add))!;
        foreach (var element in Elements(stored)) add.Invoke(created, [element]);
        return created;
    }
}
