using System.Collections;
using System.Reflection;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Restores a collection by filling it, so that its aliases, wrappers and subscribers stay attached.</summary>
internal static class JsonInPlace
{
    /// <returns>False if the collection is read-only, or may be shared with other objects. Nothing has changed then.</returns>
    public static bool TryFill(object owner, JsonMember member, object stored)
    {
        if (CollectionIn(owner, member) is not { } collection || MethodsOf(collection) is null) return false;
        if (JsonTwin.Of(owner, member.Owner) is not { } twin) return false;
        if (ReferenceEquals(collection, CollectionIn(twin, member))) return false;

        // Filling fires handlers. What they count, flag or log in other stored members is in the document already.
        var others = MayRunModelCode(collection) ? SnapshotsOf(owner, member.Owner, collection) : [];
        Fill(collection, JsonCollections.Elements(stored));
        foreach (var other in others) PutBack(owner, other);
        return true;
    }

    /// <summary>The collection that the member holds, without any read-only wrapper; null if it holds none.</summary>
    public static object? CollectionIn(object owner, JsonMember member)
    {
        var value = member.HeldIn(owner);
        if (value is string or not IEnumerable) return null;
        while (WrappedBy(value) is { } wrapped) value = wrapped;
        return value;
    }

    // ReadOnlyCollection, ReadOnlyDictionary and ReadOnlySet show their collection through a protected property.
    private static object? WrappedBy(object collection)
    {
        const BindingFlags Protected = BindingFlags.Instance | BindingFlags.NonPublic;
        var type = collection.GetType();
        var isWrapper = type.Namespace == "System.Collections.ObjectModel"
            && type.Name.StartsWith("ReadOnly", StringComparison.Ordinal);
        if (!isWrapper) return null;
        var property = type.GetProperty("Items", Protected) ?? type.GetProperty("Dictionary", Protected)
            ?? type.GetProperty("Set", Protected);
        return property?.GetValue(collection);
    }

    private static (MethodInfo Clear, MethodInfo Add)? MethodsOf(object collection)
    {
        var type = collection.GetType();
        if (type.IsValueType) return null;
        if (JsonCollections.ElementOf(type) is { } element)
        {
            if (JsonCollections.IsReadOnly(collection)) return null;
            var methods = typeof(ICollection<>).MakeGenericType(element);
            return (methods.GetMethod(nameof(IList.Clear))!, methods.GetMethod(nameof(IList.Add))!);
        }

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (definition != typeof(Queue<>) && definition != typeof(Stack<>)) return null;
        var add = type.GetMethod(nameof(Queue.Enqueue)) ?? type.GetMethod(nameof(Stack.Push))!;
        return (type.GetMethod(nameof(Queue.Clear))!, add);
    }

    private static void Fill(object collection, IEnumerable<object?> elements)
    {
        var (clear, add) = MethodsOf(collection)!.Value;
        // A stack enumerates its elements in the reverse order of their pushes.
        if (add.Name == nameof(Stack.Push)) elements = elements.Reverse();
        clear.Invoke(collection, null);
        foreach (var element in elements) add.Invoke(collection, [element]);
    }

    private static bool MayRunModelCode(object collection) => collection.GetType().Namespace != "System.Collections.Generic";

    private static List<Snapshot> SnapshotsOf(object owner, JsonShape shape, object filled)
    {
        List<Snapshot> snapshots = [];
        foreach (var member in shape.Stored)
        {
            var field = member.Storage!;
            var value = field.GetValue(owner);
            // A read does not restore a field with an initial value, so the handlers must derive it.
            if (member.Source == JsonMemberSource.ScalarField && !JsonFields.IsDefault(field, value)) continue;
            var isOtherCollection = value is IEnumerable && value != filled && MethodsOf(value) is not null;
            snapshots.Add(new Snapshot(field, value, isOtherCollection ? [.. JsonCollections.Elements(value)] : null));
        }
        return snapshots;
    }

    private static void PutBack(object owner, Snapshot snapshot)
    {
        var (field, value, elements) = snapshot;
        if (!Equals(value, field.GetValue(owner))) field.SetValue(owner, value);
        if (elements is not null && !JsonCollections.HaveSameElements(value, elements)) Fill(value!, elements);
    }

    /// <summary>A field's value, and its elements if it is a mutable collection.</summary>
    private sealed record Snapshot(FieldInfo Field, object? Value, object?[]? Elements);
}
