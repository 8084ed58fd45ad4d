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
    private readonly JsonShape _shape;
    private readonly Action<object>? _modelCallback;

    private JsonSetters(JsonShape shape, Action<object>? modelCallback)
    {
        _shape = shape;
        _modelCallback = modelCallback;
    }

    /// <summary>Modifies a contract for reads.</summary>
    public static void AddTo(JsonTypeInfo contract, JsonShape shape)
    {
        var setters = new JsonSetters(shape, contract.OnDeserialized);
        var defers = false;
        for (var i = 0; i < contract.Properties.Count; i++)
        {
            var property = contract.Properties[i];
            if (property.IsRequired && MayBeOmitted(property)) property.IsRequired = false;
            var member = Array.Find(shape.Members, member => member.Property.Name == property.Name);
            if (member is { PrefersPopulate: true } && JsonTwin.IsSharedByNewInstances(member))
                property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
            if (property.Get is null || member?.Source is null or JsonMemberSource.Serializer or JsonMemberSource.Computed)
                continue;
            if (member.NeedsPopulate) continue;
            // The serializer would add to the initial elements, or to a shared collection or a getter's copy.
            if (member.MayBeFilled) property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;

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
        if (defers || contract.OnDeserialized is not null) contract.OnDeserialized = setters.Complete;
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
            if (stored is null || TryFill(owner, member, stored)) return;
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

    private static bool TryFill(object owner, JsonMember member, object? stored) =>
        member.MayBeFilled && stored is IEnumerable && JsonInPlace.TryFill(owner, member, stored);

    // Runs when the serializer has set the object's other members.
    private void Complete(object owner)
    {
        var unverified = RestoreDeferred(owner);
        if (_modelCallback is not null)
        {
            var subscriptions = JsonSubscriptions.In(owner, _shape);
            _modelCallback(owner);
            foreach (var subscription in subscriptions) subscription.DropRepeated();
        }

        // The callback may have derived these members.
        foreach (var (member, stored) in unverified)
        {
            if (!JsonViews.Shows(owner, member, stored))
                throw Failure(member, "its field already has another value. Give it a setter, which may be private.");
        }
    }

    /// <returns>The members that were skipped, and must still turn out to have their stored values.</returns>
    private List<(JsonMember Member, object? Stored)> RestoreDeferred(object owner)
    {
        List<(JsonMember Member, object? Stored)> unverified = [];
        if (!_deferred.Remove(owner, out var deferred)) return unverified;
        // Collections come first, because their handlers may change the other fields.
        foreach (var (member, stored) in deferred.OrderBy(entry => entry.Member.Source == JsonMemberSource.ScalarField))
        {
            var value = stored;
            if (member.MayBeUnreadable && !TryRead(owner, member, (JsonElement)stored!, out value)) continue;
            var action = JsonViews.ActionFor(owner, member, value);
            if (action == JsonViewAction.Restore) Restore(owner, member, value);
            if (action == JsonViewAction.Verify) unverified.Add((member, value));
        }
        return unverified;
    }

    /// <returns>False if the stored value cannot be read, and skipping it loses nothing.</returns>
    private static bool TryRead(object owner, JsonMember member, JsonElement stored, out object? value)
    {
        try
        {
            if (member.TryRead(stored, out value)) return true;
        }
        catch (JsonException e)
        {
            throw Failure(member, e.Message, e);
        }

        if (HoldsData(stored) && !IsDerivedAgain(member, member.ValueIn(owner), stored))
            throw Failure(member, "its type cannot be deserialized. Change it, add a converter, or mark it [JsonIgnore].");
        return false;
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
            if (member.Source != JsonMemberSource.Setter)
                Assign(owner, member, stored);
            else if (!TryFill(owner, member, stored))
                ((PropertyInfo)member.Property.AttributeProvider!).SetValue(owner, stored);
        }
        catch (Exception e) when (e is TargetInvocationException or ArgumentException)
        {
            throw Failure(member, e.GetBaseException().Message, e);
        }
    }

    private static JsonException Failure(JsonMember member, string reason, Exception? cause = null) =>
        new($"{member.Name} cannot be read: {reason}", cause);
}
