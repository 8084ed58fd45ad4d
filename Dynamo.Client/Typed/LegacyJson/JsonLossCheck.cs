using System.Collections;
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
    /// <exception cref="NotSupportedException">The write would lose data.</exception>
    public static void Run(object? value, JsonShape shape) =>
        new JsonLossCheck(new(ReferenceEqualityComparer.Instance), IsUntyped: false).Visit(value, shape, holder: null);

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

    private void Visit(object? value, JsonShape shape, JsonMember? holder)
    {
        if (value is null || shape.HasConverter) return;
        var actual = value.GetType();
        if (actual == shape.Type && shape.IsAlwaysWhole) return;
        if (shape.IsUntyped)
        {
            if (actual != typeof(object)) (this with { IsUntyped = true }).Visit(value, shape.Shapes.Of(actual), holder);
            return;
        }
        if (actual != shape.Type && shape.DerivedTypes.Contains(actual))
        {
            Visit(value, shape.Shapes.Of(actual), holder);
            return;
        }
        if (actual != shape.Type && shape.Element is null)
        {
            var attribute = $"add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {shape.Name}";
            throw Loss($"the type {actual.Name}", holder, shape.IsFromLibrary ? AddConverter(shape) : attribute);
        }

        if (!IsUntyped) RefuseUnreadable(value, shape, holder);
        if (shape.CanCreate) JsonRoundTrip.Check(value, shape, holder);
        if (!Visited.Add(value)) return;
        VisitMembers(value, shape);
        VisitElements(value, shape, holder);
    }

    private void VisitMembers(object owner, JsonShape shape)
    {
        foreach (var member in shape.Nested)
        {
            var value = member.IsReadAsField ? member.Field!.GetValue(owner) : member.ValueIn(owner);
            if (member.MayBeUnreadable && !JsonRoundTrip.CanRead(member, value)) continue;
            Visit(value, member.Shape, member);
        }
    }

    private void VisitElements(object collection, JsonShape shape, JsonMember? holder)
    {
        if (shape.Element is not { } element || element.HasConverter) return;
        var elements = shape.Contract.Kind == JsonTypeInfoKind.Dictionary
            ? JsonCollections.Values(collection)
            : collection as IEnumerable;
        foreach (var value in JsonCollections.Elements(elements)) Visit(value, element, holder);
    }
}
