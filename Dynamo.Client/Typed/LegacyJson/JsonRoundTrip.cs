using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Reads an object back and compares the members that its shape leaves in doubt. Most types have none.</summary>
internal static class JsonRoundTrip
{
    private const int MaxDepth = 8;

    /// <param name="value">The object to check.</param>
    /// <param name="copyInDocument">Its copy in the document that was read back from the root; null if unknown.</param>
    /// <param name="shape">Its shape.</param>
    /// <param name="holder">The member that holds it; null at the root.</param>
    /// <exception cref="NotSupportedException">The copy differs.</exception>
    public static void Check(object value, object? copyInDocument, JsonShape shape, JsonMember? holder)
    {
        List<JsonMember>? doubtful = null;
        foreach (var member in shape.Members)
            if (IsDoubtful(member, value, shape)) (doubtful ??= []).Add(member);
        if (doubtful is null && shape.Unwritten.Length == 0) return;
        doubtful ??= [];

        var json = JsonOf(value, shape);
        try
        {
            var copy = Read(json, shape, holder);
            var initialized = doubtful.FindAll(member => member.Field?.GetValue(copy) is not null);
            Compare(value, json, copy, shape, holder, doubtful);
            foreach (var member in initialized) member.IsFieldInitialized = true;
        }
        // A child that is read alone lacks its parent, so its getters may differ or throw.
        catch (Exception e) when (e is not OutOfMemoryException && copyInDocument is not null)
        {
            Compare(value, json, copyInDocument, shape, holder, doubtful);
        }
    }

    /// <summary>Whether a read restores this value of a member whose type may be unreadable.</summary>
    public static bool CanRead(JsonMember member, object? value) => value is not null && member.Shape.IsReadable
        && !IsMarkerList(member) && member.TryRead(JsonOf(value, member.Shape), out _);

    // An entity's pending events: their interface has no members, so nothing of them is ever stored.
    private static bool IsMarkerList(JsonMember member) => member.Source != JsonMemberSource.Setter
        && member.Shape.Element is { IsAbstract: true, Type.IsInterface: true, Members: [] };

    private static bool IsDoubtful(JsonMember member, object owner, JsonShape shape)
    {
        if (member.Source == JsonMemberSource.Serializer) return false;
        if (member.MayBeUnreadable) return !IsMarkerList(member);
        return member.Source switch
        {
            JsonMemberSource.Computed or JsonMemberSource.ScalarField => shape.HasHiddenState,
            JsonMemberSource.CollectionField => shape.HasHiddenState || !member.IsFieldInitialized
                || !JsonCollections.HaveSameElements(member.ValueIn(owner), member.Field!.GetValue(owner)),
            _ => false,
        };
    }

    private static void Compare(
        object value, JsonElement json, object copy, JsonShape shape, JsonMember? holder, List<JsonMember> doubtful)
    {
        // This also fills the copy's lazy caches, as the write has filled those of the value.
        var restored = JsonOf(copy, shape);

        foreach (var field in shape.Unwritten)
            if (!AreAlike(field.GetValue(value), field.GetValue(copy))) throw LossOf(field, shape, holder);
        foreach (var member in doubtful)
        {
            var name = member.Property.Name;
            // A member that depends on the time also differs between two writes of the same object.
            var differs = !Agree(json, restored, name) && Agree(json, JsonOf(value, shape), name);
            if (differs || DiffersBeyondJson(member, value, copy)) throw LossOf(member, shape, holder);
        }
    }

    private static object Read(JsonElement json, JsonShape shape, JsonMember? holder)
    {
        try
        {
            return json.Deserialize(shape.Shapes.Reading.GetTypeInfo(shape.Type))!;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var cure = JsonLossCheck.AddConverter(shape);
            throw JsonLossCheck.Loss(shape.Name, holder, $"a read fails ({e.Message}); change the type, or {cure}");
        }
    }

    private static bool DiffersBeyondJson(JsonMember member, object value, object copy)
    {
        if (member.MayBeUnreadable && (member.Shape.IsOpaque || member.Shape.IsAbstract))
            return !AreAlike(member.ValueIn(value), member.ValueIn(copy));
        // A filtered view hides some elements of its field.
        return member.Source == JsonMemberSource.CollectionField && CountIn(value) != CountIn(copy);

        int CountIn(object owner) => JsonCollections.Elements(member.Field!.GetValue(owner)).Count();
    }

    private static NotSupportedException LossOf(FieldInfo field, JsonShape shape, JsonMember? holder)
    {
        var subject = $"{shape.Name}.{JsonFields.NameOf(field)}";
        var converter = JsonLossCheck.AddConverter(shape);
        if (shape.Type.IsAssignableTo(typeof(ITuple)))
            return JsonLossCheck.Loss(subject, holder, "use a record in place of the tuple");
        if (shape.IsFromLibrary) return JsonLossCheck.Loss(shape.Name, holder, converter);
        if (shape.Contract.Kind != JsonTypeInfoKind.Object)
            return JsonLossCheck.Loss(subject, holder, $"make the collection a property of another type, or {converter}");
        return JsonLossCheck.Loss(
            subject, holder, $"make the field a property, mark it [JsonInclude] or [JsonIgnore], or {converter}");
    }

    private static NotSupportedException LossOf(JsonMember member, JsonShape shape, JsonMember? holder)
    {
        var cure = "give it a setter, which may be private, or mark it [JsonIgnore]";
        if (shape.IsFromLibrary) cure = JsonLossCheck.AddConverter(shape);
        else if (member.MayBeUnreadable)
            cure = "give it a type that can be deserialized or a converter, or mark it [JsonIgnore]";
        return JsonLossCheck.Loss(member.Name, holder, $"a read cannot restore it; {cure}");
    }

    private static JsonElement JsonOf(object value, JsonShape shape) => JsonSerializer.SerializeToElement(value, shape.Contract);

    private static bool Agree(JsonElement one, JsonElement other, string name) => one.TryGetProperty(name, out var value)
        ? other.TryGetProperty(name, out var again) && JsonElement.DeepEquals(value, again)
        : !other.TryGetProperty(name, out _);

    private static bool AreAlike(object? one, object? other, int depth = 0)
    {
        if (Equals(one, other) || depth == MaxDepth) return true;
        if (one is null or string || one.GetType().IsPrimitive || one.GetType() != other?.GetType()) return false;
        var (ones, others) = (PartsOf(one), PartsOf(other));
        return ones.Length == others.Length && ones.Zip(others).All(pair => AreAlike(pair.First, pair.Second, depth + 1));

        static object?[] PartsOf(object whole) => whole is IEnumerable elements ? [.. elements]
            : [.. JsonFields.Of(whole.GetType()).Select(field => field.GetValue(whole))];
    }
}
