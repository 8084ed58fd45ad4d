using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Http.Documents;

/// <summary>An item's sort key in the notation of the request. Without sort-type, a response has only the stored one.</summary>
internal static class DecodedSort
{
    /// <returns>The text for `sortValue`; null: the sort key is not of the request's types.</returns>
    public static string? ValueOf(DynamoKey key, SortNotation? notation) =>
        key.Sort is { } sort && notation is { Types: [_, ..] types } ? SortSyntax.Decode(sort, types) : null;

    /// <returns>The texts for `sortParts`; null: the sort key is no tuple of the request's types.</returns>
    public static string[]? PartsOf(DynamoKey key, SortNotation? notation)
    {
        if (key.Sort is not { } sort || notation is not { Types: [_, ..] types }) return null;
        // A space in a single text separates nothing.
        if (types is [SortType.Text or SortType.Hex]) return null;
        return SortSyntax.FormatParts(sort, types) is [_, _, ..] parts ? parts : null;
    }
}
