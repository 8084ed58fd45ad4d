using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Makes reads restore the members that System.Text.Json writes but skips when it reads.</summary>
internal sealed class JsonSetters
{
    // For each object that is being read, the stored values that wait until its other members are set.
    private readonly ConditionalWeakTable<object, List<(JsonMember Member, object? Stored)>> _deferred = [];

    /// <summary>Modifies a contract for reads.</summary>
    public static void AddTo(JsonTypeInfo contract, JsonShape shape)
    {
        var setters = new JsonSetters();
        var defers = false;
        for (var i = 0; i < contract.Properties.Count; i++)
        {
            var property = contract.Properties[i];
            if (property.IsRequired && MayBeOmitted(property)) property.IsRequired = false;
            var member = Array.Find(shape.Members, member => member.Property.Name == property.Name);
            if (property.Get is null || member?.Source is null or JsonMemberSource.Serializer or JsonMemberSource.Computed)
                continue;

            if (member.MayBeUnreadable || member.Source is JsonMemberSource.CollectionField or JsonMemberSource.ScalarField)
            {
                var deferred = WithTypeToRead(contract, property, member);
                deferred.Set = (owner, stored) => setters._deferred.GetOrCreateValue(owner).Add((member, stored));
                if (deferred != property) contract.Properties[i] = deferred;
                defers = true;
            }
            else
            {
                property.Set = (owner, stored) => Restore(owner, member, stored);
            }
        }
        // The model's own callback must see the whole object.
        if (defers) contract.OnDeserialized = setters.RestoreDeferred + contract.OnDeserialized;
    }

    // What a write leaves out, a read cannot require.
    private static bool MayBeOmitted(JsonPropertyInfo property)
    {
        var attribute = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>();
        var condition = attribute?.Condition ?? property.Options.DefaultIgnoreCondition;
        if (condition != JsonIgnoreCondition.WhenWritingNull) return condition != JsonIgnoreCondition.Never;
        return !property.PropertyType.IsValueType || Nullable.GetUnderlyingType(property.PropertyType) is not null;
    }

    private static JsonPropertyInfo WithTypeToRead(JsonTypeInfo contract, JsonPropertyInfo property, JsonMember member)
    {
        if (member.MayBeUnreadable) return contract.CreateJsonPropertyInfo(typeof(JsonElement), property.Name);
        if (!member.IsReadAsField) return property;
        var replacement = contract.CreateJsonPropertyInfo(member.Shape.Type, property.Name);
        replacement.NumberHandling = property.NumberHandling;
        return replacement;
    }

    private static bool HoldsData(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Array => json.EnumerateArray().Any(HoldsData),
        JsonValueKind.Object => json.GetPropertyCount() > 0,
        var kind => kind != JsonValueKind.Null,
    };

    private static void Assign(object owner, JsonMember member, object? stored)
    {
        var field = member.Field!;
        var initial = field.GetValue(owner);
        if (initial is IEnumerable and not string && stored is null or IEnumerable && !field.FieldType.IsValueType)
        {
            if (stored is null) return;
            var alias = AliasOf(owner, member, initial);
            stored = JsonCollections.Like(alias?.GetValue(owner) ?? initial, stored);
            alias?.SetValue(owner, stored);
        }
        field.SetValue(owner, stored);
    }

    // After a constructor's "Lines = _lines" or "Lines = _lines.AsReadOnly()", the model changes only _lines.
    private static FieldInfo? AliasOf(object owner, JsonMember member, object initial)
    {
        if (member.Source != JsonMemberSource.BackingField) return null;
        if (member.Property.AttributeProvider is not PropertyInfo property) return null;
        if (JsonFields.CollectionBehind(property) is not { } alias) return null;
        var isWrapper = initial.GetType().Namespace == "System.Collections.ObjectModel" && JsonCollections.IsReadOnly(initial);
        return isWrapper || alias.GetValue(owner) == initial ? alias : null;
    }

    private void RestoreDeferred(object owner)
    {
        if (!_deferred.Remove(owner, out var deferred)) return;
        foreach (var (member, stored) in deferred)
        {
            if (member.MayBeUnreadable) RestoreIfReadable(owner, member, (JsonElement)stored!);
            else Restore(owner, member, stored);
        }
    }

    private static void RestoreIfReadable(object owner, JsonMember member, JsonElement stored)
    {
        object? value;
        bool isRead;
        try
        {
            isRead = member.TryRead(stored, out value);
        }
        catch (JsonException e)
        {
            throw Failure(member, e.Message, e);
        }

        if (isRead)
        {
            Restore(owner, member, value);
            return;
        }
        if (HoldsData(stored) && !IsDerivedAgain(member, member.ValueIn(owner), stored))
            throw Failure(member, "its type cannot be deserialized. Change it, add a converter, or mark it [JsonIgnore].");
    }

    // Whether the model has made its own value for an unreadable member, so that skipping the stored one loses nothing.
    private static bool IsDerivedAgain(JsonMember member, object? current, JsonElement stored)
    {
        if (member.Source == JsonMemberSource.Setter)
            return JsonElement.DeepEquals(stored, JsonSerializer.SerializeToElement(current, member.Shape.Contract));
        // Earlier releases stored an entity's pending events, whose types a document does not name, and never read them.
        var isEventList = member.Shape.Element?.CanCreateAll([]) == false;
        return isEventList || !JsonCollections.IsNullOrEmpty(current);
    }

    private static void Restore(object owner, JsonMember member, object? stored)
    {
        try
        {
            if (member.Source == JsonMemberSource.Setter)
                ((PropertyInfo)member.Property.AttributeProvider!).SetValue(owner, stored);
            else if (!IsDerived(owner, member))
                Assign(owner, member, stored);
        }
        catch (Exception e) when (e is TargetInvocationException or ArgumentException)
        {
            throw Failure(member, e.GetBaseException().Message, e);
        }
    }

    // Whether the private field behind a member gets its value from elsewhere, so that the stored one is only a view.
    private static bool IsDerived(object owner, JsonMember member)
    {
        if (member.Source == JsonMemberSource.BackingField) return false;
        var current = member.Field!.GetValue(owner);
        if (member.Source == JsonMemberSource.ScalarField)
        {
            var type = member.Field.FieldType;
            return !Equals(current, type.IsValueType ? Activator.CreateInstance(type) : null);
        }

        // A collection that starts as null is a lazy cache.
        if (current is null) return true;
        if (!JsonCollections.HaveSameElements(member.ValueIn(owner), current)) return true;
        var isSetByOther = Array.Exists(member.Owner.Members, other =>
            other.Source is JsonMemberSource.Serializer or JsonMemberSource.Setter && other.ValueIn(owner) == current);
        // Unrelated members share the empty array and the empty immutable collections.
        return isSetByOther && !(JsonCollections.IsNullOrEmpty(current) && JsonCollections.IsReadOnly(current));
    }

    private static JsonException Failure(JsonMember member, string reason, Exception? cause = null) =>
        new($"{member.Name} cannot be read: {reason}", cause);
}
