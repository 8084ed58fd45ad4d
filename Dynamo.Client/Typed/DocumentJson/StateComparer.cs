using System.Collections;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>
/// Compares a value with the copy that a read made of it, field by field and including private fields. It changes
/// neither. JSON would not show state that was never written, and a model's Equals may compare only an id.
/// </summary>
internal sealed class StateComparer
{
    private readonly StateLayouts _layouts;

    // Searching for a misplaced element serves only the message of a refusal.
    private readonly bool _detectsOrder;

    // Pairs, because an object that is held twice comes back as two copies, and each must match.
    private readonly HashSet<Pair> _visited = [];

    // The objects from the root to the one that is being compared.
    private readonly List<Pair> _ancestors = [];

    private StateComparer(StateLayouts layouts, bool detectsOrder)
    {
        _layouts = layouts;
        _detectsOrder = detectsOrder;
    }

    /// <summary>Whether the copy has the state of the original.</summary>
    public static bool AreEqual(object? original, object? copy, StateLayouts layouts) =>
        new StateComparer(layouts, detectsOrder: false).Compare(original, copy) is null;

    /// <returns>Null if the copy has the state of the original.</returns>
    public static StateDifference? Compare(object? original, object? copy, StateLayouts layouts) =>
        new StateComparer(layouts, detectsOrder: true).Compare(original, copy);

    private static StateDifference? DifferenceUnless(bool isEqual) => isEqual ? null : StateDifference.OtherValue;

    private static IEnumerable ElementsOfMemory(object memory) =>
        (IEnumerable)memory.GetType().GetMethod(nameof(Memory<int>.ToArray))!.Invoke(memory, null)!;

    // The encoding replaces half of a surrogate pair, as the serializer does.
    private static bool IsCutText(object value) => value switch
    {
        string text => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) != text,
        char character => char.IsSurrogate(character),
        _ => false,
    };

    // A local time in the hour that summer time skips is read as the same moment in the next hour.
    private static object AsRead(object value) =>
        value is DateTime { Kind: DateTimeKind.Local } time ? time.ToUniversalTime().ToLocalTime() : value;

    private static bool IsSameLocalMoment(object original, object copy) =>
        copy is DateTime { Kind: DateTimeKind.Local } && AsRead(original).Equals(copy);

    private static bool IsEmpty(object collection) => !((IEnumerable)collection).Cast<object?>().Any();

    private StateDifference? Compare(object? original, object? copy)
    {
        if (ReferenceEquals(original, copy) || (original ?? copy) is Delegate) return null;
        if (original is null) return StateDifference.OtherValue;
        var layout = _layouts.Of(original.GetType());
        if (copy is null) return DifferenceUnless(MayComeBackAsNull(original, layout));
        if (copy is JsonElement untyped && original is not JsonElement)
        {
            var untypedDifference = CompareUntyped(original, layout, untyped);
            return untypedDifference is null ? null : untypedDifference with { IsUntyped = true };
        }
        if (!HasMatchingType(original, layout, copy)) return StateDifference.OtherType(layout.Type, copy.GetType());

        if (layout.Kind == StateKind.Primitive)
        {
            if (original.Equals(copy)) return null;
            return IsCutText(original) ? StateDifference.CutText : StateDifference.OtherValue;
        }
        if (!layout.IsComparedByJson) return CompareState(original, copy, layout);
        // The JSON of equal states may differ, as with a derived member that follows the clock.
        var isRestored = HaveEqualJson(original, copy) || CompareState(original, copy, layout) is null;
        return isRestored ? null : StateDifference.OtherJson;
    }

    private StateDifference? CompareState(object original, object copy, StateLayout layout)
    {
        if (layout.Kind == StateKind.Converted)
        {
            var isEqual = original.Equals(copy) || IsSameLocalMoment(original, copy) || HaveEqualJson(original, copy);
            return DifferenceUnless(isEqual);
        }
        if (!layout.Type.IsValueType && !_visited.Add(new Pair(original, copy))) return null;

        RuntimeHelpers.EnsureSufficientExecutionStack();
        _ancestors.Add(new Pair(original, copy));
        var difference = CompareFields(original, copy, layout)
            ?? CompareContent(original, copy, layout)
            ?? CompareEvents(original, copy, layout);
        _ancestors.RemoveAt(_ancestors.Count - 1);
        return difference;
    }

    private static bool MayComeBackAsNull(object original, StateLayout layout)
    {
        if (original is JsonElement json) return json.ValueKind == JsonValueKind.Null;
        if (layout.Kind != StateKind.Collection || layout.Fields.Length > 0) return false;
        return IsEmpty(original);
    }

    // A member of type object comes back as a JsonElement. Read that as the type that the member held.
    private StateDifference? CompareUntyped(object original, StateLayout layout, JsonElement json)
    {
        // Iterators and read-only wrappers cannot be deserialized, so their elements are read one by one.
        var isSequence = layout is { Kind: StateKind.Collection, Fields: [] } && json.ValueKind == JsonValueKind.Array;
        if (isSequence && layout.IsLookup && !IsEmpty(original)) return StateDifference.LookupKeys;
        object? copy;
        try
        {
            copy = json.Deserialize(isSequence ? typeof(object[]) : layout.Type, _layouts.Options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return StateDifference.Unreadable(layout.Type, e);
        }
        // A plain object has no state, and would be read as a JsonElement again.
        return Compare(original, copy is JsonElement ? new object() : copy);
    }

    private bool HasMatchingType(object original, StateLayout layout, object copy)
    {
        if (copy.GetType() == layout.Type) return true;
        if (original is JsonNode && copy is JsonNode) return true;
        // A member of an interface type comes back as the serializer's default collection.
        return layout is { Kind: StateKind.Collection, Fields: [] } && _layouts.Of(copy.GetType()).Kind == StateKind.Collection;
    }

    private bool HaveEqualJson(object original, object copy)
    {
        if (original is byte[] bytes && copy is byte[] copiedBytes) return bytes.AsSpan().SequenceEqual(copiedBytes);
        try
        {
            return JsonElement.DeepEquals(
                JsonSerializer.SerializeToElement(original, _layouts.Options),
                JsonSerializer.SerializeToElement(copy, _layouts.Options));
        }
        // The serializer refuses some types, such as Type, through a converter that throws.
        catch (NotSupportedException)
        {
            return false;
        }
    }

    private StateDifference? CompareFields(object original, object copy, StateLayout layout)
    {
        foreach (var field in layout.Fields)
        {
            var difference = Compare(field.Info.GetValue(original), field.Info.GetValue(copy));
            if (difference is not null) return difference.Beneath(field);
        }
        return null;
    }

    private StateDifference? CompareContent(object original, object copy, StateLayout layout)
    {
        if (layout.Kind == StateKind.Fields) return null;
        if (layout.Kind == StateKind.Memory) return CompareElements(ElementsOfMemory(original), ElementsOfMemory(copy));
        // A default ImmutableArray or ArraySegment throws when it is enumerated.
        if (layout.Type.IsValueType && StateLayouts.IsFramework(layout.Type) && original.Equals(copy)) return null;
        if (!HaveEqualComparers(original, copy)) return StateDifference.OtherComparer;
        if (original is IDictionary entries && copy is IDictionary copiedEntries) return CompareEntries(entries, copiedEntries);
        return CompareElements((IEnumerable)original, (IEnumerable)copy);
    }

    // A comparer that each instance of a model makes anew is equal to its copy only by its fields.
    private bool HaveEqualComparers(object original, object copy)
    {
        var comparer = CollectionComparers.Of(original);
        var copied = CollectionComparers.Of(copy);
        if (comparer is null && copied is null) return CollectionComparers.TreatCaseAlike(original, copy);
        if (Equals(comparer, copied)) return true;
        return comparer?.GetType() == copied?.GetType() && Compare(comparer, copied) is null;
    }

    // A handler that belongs to the model updates its state, so the copy needs it as often as the original has it.
    // Subscribers from outside, such as a user interface, are no state.
    private StateDifference? CompareEvents(object original, object copy, StateLayout layout)
    {
        foreach (var field in layout.Events)
        {
            var own = CountOwnHandlers(field, original, static pair => pair.Original);
            if (own > 0 && own != CountOwnHandlers(field, copy, static pair => pair.Copy))
                return StateDifference.OtherSubscribers.Beneath($".{field.Name}");
        }
        return null;
    }

    private int CountOwnHandlers(StateField field, object publisher, Func<Pair, object> side)
    {
        if (!field.Info.DeclaringType!.IsInstanceOfType(publisher)) return 0;
        if (field.Info.GetValue(publisher) is not Delegate handlers) return 0;
        return handlers.GetInvocationList()
            .Count(handler => _ancestors.Exists(pair => ReferenceEquals(side(pair), handler.Target)));
    }

    private StateDifference? CompareEntries(IDictionary original, IDictionary copy)
    {
        if (original.Count != copy.Count) return StateDifference.OtherValue;
        var entries = original.GetEnumerator();
        while (entries.MoveNext())
        {
            var key = entries.Key;
            var difference = CompareEntry(key, entries.Value, copy);
            if (difference is not null) return difference.Beneath($"[{JsonSerializer.Serialize(key.ToString())}]");
        }
        return null;
    }

    private StateDifference? CompareEntry(object key, object? value, IDictionary copy)
    {
        if (copy.Contains(key)) return Compare(value, copy[key]);
        var readKey = AsRead(key);
        if (copy.Contains(readKey)) return Compare(value, copy[readKey]);
        return IsCutText(key) ? StateDifference.CutText : StateDifference.OtherKey;
    }

    private StateDifference? CompareElements(IEnumerable original, IEnumerable copy)
    {
        using var copies = copy.Cast<object?>().GetEnumerator();
        var index = 0;
        foreach (var element in original)
        {
            if (!copies.MoveNext()) return StateDifference.OtherValue;
            var difference = Compare(element, copies.Current);
            if (difference is not null && _detectsOrder && ComesLater(element, copies))
                difference = StateDifference.OtherOrder;
            if (difference is not null) return difference.Beneath($"[{index}]");
            index++;
        }
        return DifferenceUnless(!copies.MoveNext());
    }

    private bool ComesLater(object? element, IEnumerator<object?> copies)
    {
        while (copies.MoveNext())
        {
            if (Compare(element, copies.Current) is null) return true;
        }
        return false;
    }

    /// <summary>Two objects, compared by reference.</summary>
    private readonly record struct Pair(object Original, object Copy)
    {
        public bool Equals(Pair other) => ReferenceEquals(Original, other.Original) && ReferenceEquals(Copy, other.Copy);

        public override int GetHashCode() =>
            HashCode.Combine(RuntimeHelpers.GetHashCode(Original), RuntimeHelpers.GetHashCode(Copy));
    }
}
