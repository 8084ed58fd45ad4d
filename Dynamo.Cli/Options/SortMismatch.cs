using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>Says which --sort-type the bounds of a query need, if they do not fit the collection's sort keys.</summary>
internal static class SortMismatch
{
    /// <param name="query">Has the encoded bounds.</param>
    /// <param name="types">As given with --sort-type.</param>
    /// <param name="stored">The collection's first sort key.</param>
    /// <returns>Null: the bounds fit the key, or the user has asked to compare them as text or bytes.</returns>
    public static string? AdviceFor(DynamoQuery query, IReadOnlyList<SortType> types, DynamoSortKey stored)
    {
        foreach (var (field, index, encoding) in SortBounds.Mismatches(query, stored))
        {
            if (index < types.Count) continue;
            if (encoding != BoundMismatch.Date) return AdviceToAdd(field, index, encoding);
            return $"the sort keys are dates such as '{stored}', but --{field} is not: write it as they are{PlaceOf(index)}";
        }
        foreach (var (index, part) in PartsOf(stored).Index())
        {
            if (index < types.Count)
            {
                if (types[index] is not (SortType.Number or SortType.Time)) continue;
                if (SortSyntax.Format(part, types[index]) is not null) continue;
                return $"the collection has the sort key '{stored}', which is no encoded {Name(types[index])}: "
                    + $"check --sort-type{PlaceOf(index)}";
            }
            // As text, a date sorts below its own midnight: --above would include that item, and --to would miss it.
            if (SortSyntax.Format(part, SortType.Time) is null) continue;
            if (IsShortTime(query.Above, index)) return AdviceToAdd("above", index, "time");
            if (IsShortTime(query.To, index)) return AdviceToAdd("to", index, "time");
        }
        return null;
    }

    private static bool IsShortTime(DynamoSortKey? bound, int index) =>
        bound is { } key && PartsOf(key).ElementAtOrDefault(index) is var part
        && SortSyntax.Parse(part.ToString(), SortType.Time) is { } time && time != part;

    private static IReadOnlyList<DynamoSortKey> PartsOf(DynamoSortKey key)
    {
        try
        {
            return key.ToParts();
        }
        catch (FormatException)
        {
            return [key];
        }
    }

    private static string AdviceToAdd(string field, int index, string encoding) =>
        $"the sort keys are encoded {encoding}s, but --{field} is compared as text: "
        + $"write it as a {encoding} and add --sort-type {encoding}{PlaceOf(index)}";

    private static string PlaceOf(int index) => index == 0 ? "" : $" for part {index + 1}";

    private static string Name(SortType type) => $"{type}".ToLowerInvariant();
}
