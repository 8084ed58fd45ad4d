using System.Text;

namespace Dynamo.Core.Indexes;

/// <summary>
/// The sort keys of the entries under <see cref="FieldTerms.UnreadableKey"/>. They tell which lookups could leave the
/// record out, so that no other lookup reads it (docs/decisions/feeds-and-indexes.md#a-record-that-the-index-cannot-read).
/// </summary>
internal static class UnreadableSorts
{
    /// <summary>No lookup misses the record.</summary>
    public const string NoLookup = "other";

    // Also the sort key of all such entries that were stored up to 0.15.0.
    private const string AnyLookup = "";

    /// <param name="value">Has a fault.</param>
    public static IEnumerable<string> Of(FieldTerms value)
    {
        if (value.HasMoreTerms) return [AnyLookup];
        return value.HasUnreadableSort ? value.Terms.Select(RangesOf) : [NoLookup];
    }

    /// <summary>Where a lookup must look. An entry may move from the first place to the second, so the order counts.</summary>
    public static string[] ToCheck(FieldTerm term, bool isRange) => isRange ? [AnyLookup, RangesOf(term)] : [AnyLookup];

    private static string RangesOf(FieldTerm term) => IndexBucket.HashOf(Encoding.UTF8.GetBytes(term.Key));
}
