using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>
/// Refuses a value that a read would not restore. It visits only the members that reads restore, and leaves the objects
/// whose shape decides nothing to <see cref="JsonRoundTrip"/>.
/// </summary>
/// <param name="Visited">The options may allow cycles, or leave out the member that closes one.</param>
/// <param name="IsUntyped">Beneath a member of type object, which is read as a JsonElement.</param>
internal readonly record struct JsonLossCheck(HashSet<object> Visited, bool IsUntyped)
{
    /// <param name="value">The root of the document.</param>
    /// <param name="copy">What a read makes of the whole document; null if it fails.</param>
    /// <param name="shape">The shape of the root's declared type.</param>
    /// <exception cref="NotSupportedException">The write would lose data.</exception>
    public static void Run(object value, object? copy, JsonShape shape) =>
        new JsonLossCheck(new(ReferenceEqualityComparer.Instance), IsUntyped: false).Visit(value, copy, shape, holder: null);

    /// <param name="subject">The type or member that would be lost.</param>
    /// <param name="holder">The member that holds the subject; null at the root.</param>
    /// <param name="cure">What the application must change.</param>
    public static NotSupportedException Loss(string subject, JsonMember? holder, string cure)
    {
        var place = holder is null ? "" : $" in {holder.Name}";
        return new($"the write would lose {subject}{place}: {cure}.");
    }

    public static string AddConverter(JsonShape shape) => $"add a JsonConverter for {shape.Name} to the codec's options";

    private static void RefuseUnreadable(object value, JsonShape shape, JsonMember? holder)
    {
        if (shape.IsStack && JsonCollections.Elements(value).Skip(1).Any())
            throw Loss("the order of a stack", holder, $"use a list, or {AddConverter(shape)}");
        if (shape.CanCreate) return;
        var change = "";
        if (shape.Element is not null) change = "use a list, set or dictionary, or ";
        else if (!shape.IsFromLibrary) change = "give it a [JsonConstructor] whose parameters match its properties, or ";
        throw Loss(shape.Name, holder, $"it cannot be deserialized; {change}{AddConverter(shape)}");
    }

    private static NotSupportedException LossOfType(Type actual, JsonShape shape, JsonMember? holder)
    {
        var attribute = $"add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {shape.Name}";
        return Loss($"the type {actual.Name}", holder, shape.IsFromLibrary ? AddConverter(shape) : attribute);
    }

    private static IEnumerable<object?> ElementsOf(object? collection, JsonShape shape)
    {
        if (collection is null) return [];
        if (shape.IsOption)
        {
            var isNone = shape.Type.GetProperty("IsValueNone")?.GetValue(collection) is true;
            return isNone ? [] : [shape.Type.GetProperty("Value")!.GetValue(collection)];
        }
        var isDictionary = shape.Contract.Kind == JsonTypeInfoKind.Dictionary;
        return JsonCollections.Elements(isDictionary ? JsonCollections.Values(collection) : collection);
    }

    private static object? ValueOf(JsonMember member, object owner) =>
        member.IsReadAsField ? member.Field!.GetValue(owner) : member.ValueIn(owner);

    // The copy is the object at the same place in the document that was read back, if there is one.
    private void Visit(object? value, object? copy, JsonShape shape, JsonMember? holder)
    {
        if (value is null || shape.HasConverter) return;
        var actual = value.GetType();
        if (actual == shape.Type && shape.IsAlwaysWhole) return;
        if (shape.IsUntyped)
        {
            if (actual == typeof(object)) return;
            (this with { IsUntyped = true }).Visit(value, copy: null, shape.Shapes.Of(actual), holder);
            return;
        }
        if (actual != shape.Type && shape.DerivedTypes.Contains(actual))
        {
            Visit(value, copy, shape.Shapes.Of(actual), holder);
            return;
        }
        if (actual != shape.Type && shape.Element is null)
            shape = shape.FallbackFor(actual) ?? throw LossOfType(actual, shape, holder);

        if (!shape.Type.IsInstanceOfType(copy)) copy = null;
        if (!IsUntyped) RefuseUnreadable(value, shape, holder);
        if (shape.CanCreate) JsonRoundTrip.Check(value, copy, shape, holder);
        if (!Visited.Add(value)) return;
        VisitMembers(value, copy, shape);
        VisitElements(value, copy, shape, holder);
    }

    private void VisitMembers(object owner, object? copy, JsonShape shape)
    {
        foreach (var member in shape.Nested)
        {
            var value = ValueOf(member, owner);
            if (member.MayBeUnreadable && !JsonRoundTrip.CanRead(member, value)) continue;
            Visit(value, copy is null ? null : ValueOf(member, copy), member.Shape, member);
        }
    }

    private void VisitElements(object collection, object? copy, JsonShape shape, JsonMember? holder)
    {
        if (shape.Element is not { } element || element.HasConverter) return;
        using var copies = ElementsOf(copy, shape).GetEnumerator();
        foreach (var value in ElementsOf(collection, shape))
            Visit(value, copies.MoveNext() ? copies.Current : null, element, holder);
    }
}
