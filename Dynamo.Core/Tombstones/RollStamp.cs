namespace Dynamo.Core.Tombstones;

/// <summary>The last roll call that a store knows. Each request for records carries it.</summary>
/// <param name="Founding">Calls of different foundings cannot be compared.</param>
internal readonly record struct RollStamp(long Founding, long Call)
{
    /// <summary>
    /// A call begins when all have answered the previous one, so a member is at most one call behind. A new store can
    /// be two behind, because its predecessor may have answered a call that the new store's peer has not heard of.
    /// </summary>
    public const int MaxLag = 2;

    /// <summary>Whether two stores may exchange records. Otherwise one is old, or of another cluster.</summary>
    public bool Matches(RollStamp other) => Founding == other.Founding && Math.Abs(Call - other.Call) <= MaxLag;
}
