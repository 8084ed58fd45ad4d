namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>The first place where a copy differs from its original.</summary>
/// <param name="Reason">What a read does there, and the cure.</param>
internal sealed record StateDifference(string Reason)
{
    private const string UntypedCure =
        " This value is in a member of type object. If its JSON is all that must be stored, assign the result of " +
        "JsonSerializer.SerializeToElement to the member.";

    /// <summary>A difference whose cause is not known yet. The nearest field above it decides the cure.</summary>
    public static readonly StateDifference OtherValue = new("a read does not restore this value.");

    public static readonly StateDifference OfStoredMember = new(
        "a read gives this member another value. If the options omit the value, remove the member's initializer or " +
        "always write it. Otherwise let its setter or constructor keep the stored value as it is.");

    public static readonly StateDifference OfDerivedMember = new(
        "a read does not derive this value again. Compute it with =>, or replace [Derived] by a setter.");

    public static readonly StateDifference OfConvertedMember = new(
        "the converter of this member does not restore the value. Round the value before you assign it, or change " +
        "the converter.");

    public static readonly StateDifference OfUnstoredField = new(
        "a read does not restore this field. If it must be stored, give it a property that has a setter and is " +
        "always written, or add a JsonConverter for its type. If it need not be stored, mark the field " +
        "[JsonIgnore]. If the JSON of a type is all that must be stored, name the type in the parameter " +
        "comparedByJson of DynamoCodec.Document.");

    public static readonly StateDifference OfCollectionField = new(
        "a collection is stored as its elements alone. Make it a property of another type, which holds this state, " +
        "or mark the state [JsonIgnore] if it need not be stored.");

    public static readonly StateDifference CutText = new(
        "this text has half of a surrogate pair, which JSON cannot hold. Cut text only between whole characters, " +
        "for example with StringInfo.");

    public static readonly StateDifference OtherOrder = new(
        "a read changes the order of these elements. Use a list, or a set whose order a read reproduces.");

    public static readonly StateDifference OtherComparer = new(
        "a read gives this collection another comparer, so it would match or order its keys differently. Keep it " +
        "in a member whose setter copies the elements, as in 'init => field = new(value, comparer)'. Use a list if only " +
        "the order matters.");

    public static readonly StateDifference OtherKey = new(
        "a read does not restore this key. Remove the options' DictionaryKeyPolicy, or use a key that is equal to " +
        "its copy.");

    public static readonly StateDifference OtherJson = new(
        "a read changes both the JSON and the fields of this value. Look for an omitted member with an initializer, " +
        "a setter that changes its value, a member that follows the clock, or a local time that summer time skips.");

    public static readonly StateDifference LookupKeys = new(
        "the JSON of a lookup lacks its keys. Copy it into a dictionary.");

    public static readonly StateDifference OtherSubscribers = new(
        "a read drops or repeats the model's own subscription to this event. Let a read subscribe exactly once, for " +
        "example in the setter or the constructor that receives the object.");

    /// <summary>From the root, as in <c>.Lines[3].Count</c>.</summary>
    public string Path { get; private init; } = "";

    /// <summary>Whether the place is in or beneath a member of type object.</summary>
    public bool IsUntyped { get; init; }

    /// <summary>The reason, with all cures.</summary>
    public string Explanation => IsUntyped ? Reason + UntypedCure : Reason;

    public static StateDifference OtherType(Type original, Type copy) => new(
        $"a read turns this {TypeNames.Of(original)} into {TypeNames.Of(copy)}. Declare the member with its own type, " +
        "add [JsonDerivedType] with a discriminator to the base type, or add a JsonConverter.");

    public static StateDifference Unreadable(Type type, Exception cause) =>
        new($"a {TypeNames.Of(type)} cannot be read from its JSON: {cause.Message}");

    /// <summary>The same difference, as seen from the collection or object that holds this one.</summary>
    public StateDifference Beneath(string step) => this with { Path = step + Path };

    /// <summary>The same difference, as seen from the object that has the field.</summary>
    public StateDifference Beneath(StateField field)
    {
        // A converter stores the whole value, so the members and fields inside it say nothing about the cause.
        var isInsideConverter = field.Difference == OfConvertedMember && (Is(OfUnstoredField) || Is(OfStoredMember));
        var reason = Is(OtherValue) || isInsideConverter ? field.Difference.Reason : Reason;
        return Beneath($".{field.Name}") with { Reason = reason };
    }

    private bool Is(StateDifference kind) => Reason == kind.Reason;
}
