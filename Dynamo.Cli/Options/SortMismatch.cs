using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>Notices that a query's bounds are in another notation than the collection's sort keys.</summary>
internal static class SortMismatch
{
    /// <summary>Whether <see cref="AdviceFor"/> can have advice for some collection.</summary>
    public static bool IsPossible(IEnumerable<string> bounds, IReadOnlyList<SortType> types) => types is [var first, ..]
        ? first is SortType.Number or SortType.Time && bounds.Any()
        : bounds.Any(bound => Misleads(bound, SortType.Number) || Misleads(bound, SortType.Time));

    /// <param name="bounds">The first part of each bound, as typed.</param>
    /// <param name="stored">Some sort key of the collection.</param>
    /// <returns>Null: the bounds fit the key.</returns>
    public static string? AdviceFor(IEnumerable<string> bounds, IReadOnlyList<SortType> types, DynamoSortKey stored)
    {
        if (types is [var given, ..])
        {
            return SortSyntax.FormatParts(stored, [given]) is not null ? null
                : $"the collection has the sort key '{stored}', which is no encoded {Name(given)}: check --sort-type";
        }
        return (
            from type in (SortType[])[SortType.Number, SortType.Time]
            where SortSyntax.FormatParts(stored, [type]) is not null
            from bound in bounds
            where Misleads(bound, type)
            select AdviceToAdd(type, bound))
            .FirstOrDefault();
    }

    /// <summary>For a delete: judges every part of the bounds, and takes no text for a number unless it is told to.</summary>
    /// <param name="bounds">The parts of each bound, as typed.</param>
    /// <param name="stored">Some sort key of the collection.</param>
    /// <returns>Null: the bounds fit the key.</returns>
    public static string? StrictAdviceFor(IReadOnlyList<string[]> bounds, IReadOnlyList<SortType> types, DynamoSortKey stored)
    {
        foreach (var (index, part) in PartsOf(stored).Index())
        {
            string[] typed = [.. bounds.SelectMany(bound => bound.Skip(index).Take(1))];
            SortType[] given = [.. types.Skip(index).Take(1)];
            if (typed.Length == 0) break;
            if (given.Length == 0 && SortSyntax.Format(part, SortType.Number) is not null)
                return AdviceToAdd(SortType.Number, typed[0]) + PlaceOf(index);
            if (AdviceFor(typed, given, part) is { } advice) return advice + PlaceOf(index);
        }
        return null;

        static string PlaceOf(int index) => index == 0 ? "" : $" for part {index + 1}";
    }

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

    private static string AdviceToAdd(SortType type, string bound) =>
        $"the sort keys are encoded {Name(type)}s, but '{bound}' is compared as text: add --sort-type {Name(type)}";

    private static string Name(SortType type) => $"{type}".ToLowerInvariant();

    private static bool Misleads(string bound, SortType type) =>
        SortSyntax.Parse(bound, type) is { } encoded && encoded != DynamoSortKey.FromText(bound);
}
