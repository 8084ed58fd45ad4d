using System.Text.Json;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>What a read does with the stored value of a getter over a private field.</summary>
internal enum JsonViewAction
{
    Restore,

    /// <summary>The field gets its value from elsewhere, so the stored one is only a view, and may be stale.</summary>
    Ignore,

    /// <summary>The field's source is unclear. The read fails unless the getter ends up with the stored value.</summary>
    Verify,
}

/// <summary>Decides whether a getter over a private field is state or a view of other state.</summary>
internal static class JsonViews
{
    public static JsonViewAction ActionFor(object owner, JsonMember member, object? stored) => member.Source switch
    {
        JsonMemberSource.ScalarField => ForScalar(owner, member),
        JsonMemberSource.CollectionField => ForCollection(owner, member, stored),
        _ => JsonViewAction.Restore,
    };

    /// <summary>Whether the getter returns the stored value, in any order.</summary>
    public static bool Shows(object owner, JsonMember member, object? stored) => Agree(member.ValueIn(owner), stored, member);

    private static JsonViewAction ForScalar(object owner, JsonMember member)
    {
        var field = member.Field!;
        if (JsonFields.IsDefault(field, field.GetValue(owner))) return JsonViewAction.Restore;
        // Only the constructor sets a read-only field. A converter may round, so its value cannot be compared.
        if (field.IsInitOnly || member.HasConverter) return JsonViewAction.Ignore;
        var isSetByOther = ReadMembersOf(member.Owner).Any(other => other.Storage == field);
        return isSetByOther ? JsonViewAction.Ignore : JsonViewAction.Verify;
    }

    private static JsonViewAction ForCollection(object owner, JsonMember member, object? stored)
    {
        // A collection that starts as null is a lazy cache.
        if (member.HeldIn(owner) is not { } current) return JsonViewAction.Ignore;
        var others = ReadMembersOf(member.Owner).Select(other => other.ValueIn(owner)).ToArray();
        // Unrelated members share the empty array and the empty immutable collections.
        var mayBeCoincidence = JsonCollections.IsNullOrEmpty(current) && JsonCollections.IsReadOnly(current);
        if (Array.Exists(others, other => other == current) && !mayBeCoincidence) return JsonViewAction.Ignore;
        if (JsonCollections.HaveSameElements(member.ValueIn(owner), current)) return JsonViewAction.Restore;

        // The getter sorts, filters or copies. To restore it would reorder or drop the elements that another member stores.
        if (stored is null || Shows(owner, member, stored)) return JsonViewAction.Ignore;
        var isShownByOther = !JsonCollections.IsNullOrEmpty(current)
            && Array.Exists(others, other => JsonCollections.HaveSameElements(other, current));
        var isInitial = JsonTwin.Of(owner, member.Owner) is { } twin && Agree(member.HeldIn(twin), current, member);
        if (isInitial && !isShownByOther) return JsonViewAction.Restore;
        if (isShownByOther && !isInitial) return JsonViewAction.Ignore;
        return JsonViewAction.Verify;
    }

    private static IEnumerable<JsonMember> ReadMembersOf(JsonShape shape) =>
        shape.Members.Where(member => member.Source is JsonMemberSource.Serializer or JsonMemberSource.Setter);

    private static bool Agree(object? one, object? other, JsonMember member)
    {
        if (Equals(one, other)) return true;
        var json = JsonOf(one, member);
        return JsonDifference.Find(json, JsonOf(other, member), json) is null;
    }

    // The view and its field may be different types of collection.
    private static JsonElement JsonOf(object? value, JsonMember member)
    {
        var comparable = member.Source == JsonMemberSource.CollectionField ? JsonCollections.Elements(value).ToList() : value;
        return JsonSerializer.SerializeToElement(comparable, member.Owner.Shapes.Plain);
    }
}
