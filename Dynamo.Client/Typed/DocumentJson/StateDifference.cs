namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>The first place where a copy differs from its original.</summary>
/// <param name="Path">From the root, as in <c>.Lines[3].Count</c>.</param>
/// <param name="Reason">What a read does there, and the cure.</param>
internal sealed record StateDifference(string Path, string Reason)
{
    public static readonly StateDifference OtherValue = new(
        "",
        "a read does not restore this value. Store it in a property that is always written, add a JsonConverter for " +
        "its type, or mark the field [JsonIgnore] if it need not be stored.");

    public static readonly StateDifference OtherSubscribers = new(
        "",
        "a read drops or repeats the model's own subscription to this event. Let a read subscribe exactly once, for " +
        "example in the setter or the constructor that receives the object.");

    public static StateDifference OtherType(Type original, Type copy) => new(
        "",
        $"a read turns this {TypeNames.Of(original)} into {TypeNames.Of(copy)}. Declare the member with its own type, " +
        "add [JsonDerivedType] with a discriminator to the base type, or add a JsonConverter.");

    /// <summary>The same difference, as seen from the object that holds this one.</summary>
    public StateDifference Beneath(string step) => this with { Path = step + Path };
}
