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
            select $"the sort keys are encoded {Name(type)}s, but '{bound}' is compared as text: add --sort-type {Name(type)}")
            .FirstOrDefault();
    }

    private static string Name(SortType type) => $"{type}".ToLowerInvariant();

    private static bool Misleads(string bound, SortType type) =>
        SortSyntax.Parse(bound, type) is { } encoded && encoded != DynamoSortKey.FromText(bound);
}
