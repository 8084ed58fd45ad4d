using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed;

/// <summary>
/// Refuses to write an object that a read would not restore. If its type has doubtful members, the object is read back and
/// compared, so that constants and computed members pass.
/// </summary>
internal sealed class JsonLossCheck
{
    private const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public;
    private const int MaxDepth = 8;

    private readonly ConcurrentDictionary<Type, MemberInfo?> _addedByDerived = [];
    private readonly Type _type;
    private readonly JsonSerializerOptions _plain, _filling;
    private readonly FieldInfo[] _unwritten;
    private readonly JsonPropertyInfo[] _doubtful;

    private JsonLossCheck(JsonTypeInfo type, JsonSerializerOptions plain, JsonSerializerOptions filling)
    {
        (_type, _plain, _filling) = (type.Type, plain, filling);
        var written = type.Properties.Where(member => member.Get is not null).Select(NameOf).ToHashSet();
        _unwritten = [.. _type.GetFields(Public).Where(field => !written.Contains(field.Name) && !IsIgnored(field))];
        // Without a field of its own, a computed property follows from the other members.
        var hasHiddenState = FieldsOf(_type)
            .Any(field => !field.IsPublic && !field.Name.EndsWith("BackingField", StringComparison.Ordinal));
        _doubtful =
        [
            .. JsonMembers.SkippedIn(type)
                .Where(member =>
                    JsonMembers.SetterOf(member) is null ? hasHiddenState : !JsonMembers.IsScalar(member.PropertyType)),
        ];
    }

    /// <summary>A modifier of contracts.</summary>
    /// <param name="type">The contract for writes.</param>
    /// <param name="plain">The application's options.</param>
    /// <param name="filling">The options for reads.</param>
    public static void AddTo(JsonTypeInfo type, JsonSerializerOptions plain, JsonSerializerOptions filling)
    {
        if (type.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(type.Type) is not null) return;
        var check = new JsonLossCheck(type, plain, filling);
        if (!type.Type.IsSealed || check._unwritten.Length + check._doubtful.Length > 0) type.OnSerializing += check.Run;
    }

    private static string NameOf(JsonPropertyInfo member) => (member.AttributeProvider as MemberInfo)?.Name ?? member.Name;

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(JsonMembers.Declared).Concat(FieldsOf(type.BaseType));

    private static bool AreAlike(object? one, object? other, int depth = 0)
    {
        if (Equals(one, other) || depth == MaxDepth) return true;
        if (one is null or string || one.GetType().IsPrimitive || one.GetType() != other?.GetType()) return false;
        var (ones, others) = (PartsOf(one), PartsOf(other));
        return ones.Length == others.Length && ones.Zip(others).All(pair => AreAlike(pair.First, pair.Second, depth + 1));

        static object?[] PartsOf(object whole) => whole is IEnumerable elements ? [.. elements]
            : [.. FieldsOf(whole.GetType()).Select(field => field.GetValue(whole))];
    }

    private static bool Agree(JsonElement one, JsonElement other, string name) => one.TryGetProperty(name, out var value)
        ? other.TryGetProperty(name, out var again) && JsonElement.DeepEquals(value, again)
        : !other.TryGetProperty(name, out _);

    private static NotSupportedException Loss(Type type, string member, string cure) =>
        new($"the write would lose {type.Name}.{member}: {cure}.");

    private void Run(object value)
    {
        if (value.GetType() is var actual && actual != _type && _addedByDerived.GetOrAdd(actual, AddedBy) is { } added)
            throw Loss(
                actual, added.Name, $"add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {_type.Name}");
        if (_unwritten.Length + _doubtful.Length == 0) return;
        var json = JsonOf(value);
        var copy = TryRead(json, _filling) ?? TryRead(json, _plain);
        if (Array.Find(_unwritten, field => copy is null || !AreAlike(field.GetValue(value), field.GetValue(copy))) is { } lost)
        {
            throw Loss(_type, lost.Name, value is System.Runtime.CompilerServices.ITuple ? "use a record in place of the tuple"
                : "make the field a property, or mark it [JsonInclude] or [JsonIgnore]");
        }
        // A type that cannot be read at all fails loudly.
        if (copy is null || _doubtful.Length == 0) return;
        var restored = JsonOf(copy);
        // A member that depends on the time also differs between two writes of the same object.
        if (Array.Find(_doubtful, member => !Agree(json, restored, member.Name) && Agree(json, JsonOf(value), member.Name))
            is { } unread)
        {
            throw Loss(_type, NameOf(unread),
                "a read cannot restore it. Give it a setter, which may be private, and a type that "
                + "can be deserialized, or mark it [JsonIgnore]");
        }
    }

    private MemberInfo? AddedBy(Type derived) => derived.GetMembers(Public).FirstOrDefault(member =>
        (member is FieldInfo || (member is PropertyInfo property
            && (property.CanWrite || JsonMembers.BackingFieldOf(property) is not null)))
        && !IsIgnored(member)
        && _type.GetInterfaces().Append(_type).All(known => known.GetMember(member.Name, Public).Length == 0));

    private JsonElement JsonOf(object value) => JsonSerializer.SerializeToElement(value, _plain.GetTypeInfo(_type));

    private object? TryRead(JsonElement json, JsonSerializerOptions options)
    {
        try
        {
            return json.Deserialize(options.GetTypeInfo(_type));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }
}
