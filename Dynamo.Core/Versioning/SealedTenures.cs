namespace Dynamo.Core.Versioning;

/// <summary>
/// Names the parts of a counter that have forgotten the ids of their increments. A sealed part has an alias, and so
/// is stored as a new part that replaces the old.
/// </summary>
internal static class SealedTenures
{
    // Store ids are random, so no two real ones differ by this.
    private const ulong Offset = 0x9E3779B9;

    public static Dot AliasOf(Dot dot) => dot with { Tenure = Shifted(dot.Tenure, Offset) };

    /// <param name="seen">The context of the value, which has both tenures.</param>
    /// <returns>Null: the dot is no alias.</returns>
    public static Dot? OriginalOf(Dot dot, CausalContext seen) =>
        Shifted(dot.Tenure, unchecked(0 - Offset)) is var original && seen.LastOf(original) > 0
            ? dot with { Tenure = original } : null;

    /// <summary>The dots of a value's context that name writes.</summary>
    public static CausalContext WithoutAliases(CausalContext seen) =>
        CausalContext.OfSorted(seen.Vector.RemoveAll(dot => OriginalOf(dot, seen) is not null), seen.Cloud);

    private static Tenure Shifted(Tenure tenure, ulong by) => tenure with { Store = new(unchecked(tenure.Store.Value + by)) };
}
