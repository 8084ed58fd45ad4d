using System.Collections;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds the comparer by which a set or a dictionary matches its keys. JSON does not hold it.</summary>
internal static class CollectionComparers
{
    private static readonly ConditionalWeakTable<Type, Func<object, object?>> Getters = [];

    /// <returns>Null: the collection has no comparer, the default one, or the ordinal one.</returns>
    public static object? Of(object collection) => Getters.GetValue(collection.GetType(), GetterOf)(collection);

    /// <summary>
    /// Whether both collections find their first key in the other case. That tells where the comparer is hidden, as in a
    /// <see cref="Hashtable"/> or in the keys of a dictionary.
    /// </summary>
    public static bool TreatCaseAlike(object original, object copy)
    {
        // A list has no comparer, and an application's own class need not implement the search.
        if (original is IList || !StateLayouts.IsFramework(original.GetType())) return true;
        var keys = original is IDictionary entries ? entries.Keys : (IEnumerable?)(original as ICollection<string>);
        var key = keys?.OfType<string>().FirstOrDefault(text => text.Any(char.IsAsciiLetter));
        if (key is null) return true;
        var other = key.Any(char.IsAsciiLetterLower) ? key.ToUpperInvariant() : key.ToLowerInvariant();
        return Contains(original, other) == Contains(copy, other);
    }

    private static bool Contains(object collection, string key) => collection switch
    {
        IDictionary entries => entries.Contains(key),
        ICollection<string> texts => texts.Contains(key),
        _ => collection is IEnumerable<string> texts && texts.Contains(key, StringComparer.Ordinal),
    };

    private static Func<object, object?> GetterOf(Type type)
    {
        var properties = type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        if (Array.Find(properties, IsWrappedCollection) is { } wrapped) return wrapper => Of(wrapped.GetValue(wrapper)!);
        if (Array.Find(properties, IsComparer) is not { } property) return static _ => null;

        var isOrder = IsInstanceOf(property.PropertyType, typeof(IComparer<>));
        var defaults = (isOrder ? typeof(Comparer<>) : typeof(EqualityComparer<>))
            .MakeGenericType(property.PropertyType.GenericTypeArguments);
        var usual = defaults.GetProperty(nameof(Comparer<int>.Default))!.GetValue(null);
        return collection =>
        {
            var comparer = property.GetValue(collection);
            return Equals(comparer, usual) || Equals(comparer, StringComparer.Ordinal) ? null : comparer;
        };
    }

    private static bool IsComparer(PropertyInfo property) =>
        property is { Name: "Comparer" or "KeyComparer", CanRead: true }
        && (IsInstanceOf(property.PropertyType, typeof(IEqualityComparer<>))
            || IsInstanceOf(property.PropertyType, typeof(IComparer<>)));

    // A read-only wrapper matches as the collection in its protected property does.
    private static bool IsWrappedCollection(PropertyInfo property) => property.Name switch
    {
        "Set" => IsInstanceOf(property.DeclaringType!, typeof(ReadOnlySet<>)),
        "Dictionary" => IsInstanceOf(property.DeclaringType!, typeof(ReadOnlyDictionary<,>)),
        _ => false,
    };

    private static bool IsInstanceOf(Type type, Type genericDefinition) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == genericDefinition;
}
