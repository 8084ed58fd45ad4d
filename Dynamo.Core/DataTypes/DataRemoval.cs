using Dynamo.Core.Versioning;

namespace Dynamo.Core.DataTypes;

/// <summary>The delete of a whole data type (docs/decisions/replication.md).</summary>
internal static class DataRemoval
{
    /// <summary>
    /// Widens a delete's context to the values that updates have made of those which it has read. A value that was
    /// created anew shares no dot with the context, so a late copy of the delete leaves it alone.
    /// </summary>
    /// <param name="held">The coordinator's record, in the delete's transaction.</param>
    public static CausalContext Widen(CausalContext read, VersionSet held)
    {
        var context = read;
        foreach (var sibling in held.Siblings)
        {
            if (!sibling.IsTyped || UpdateLog.SeenBy(sibling) is not { } seen || !seen.Overlaps(read)) continue;
            context = context.Join(SealedTenures.WithoutAliases(seen));
        }
        return context;
    }
}
