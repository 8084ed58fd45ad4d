using Dynamo.Client.Filters;
using Dynamo.Client.Syntax;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;

namespace Dynamo.Client;

/// <summary>Selects items of one collection by their sort keys. Without a prefix or bounds it selects all.</summary>
/// <param name="Collection">The key that the items share, without a sort key.</param>
public sealed record DynamoQuery(DynamoKey Collection)
{
    /// <summary>The first bytes of the sort keys.</summary>
    public DynamoSortKey? Prefix { get; init; }

    /// <summary>The lowest sort key, included.</summary>
    public DynamoSortKey? From { get; init; }

    /// <summary>Only higher sort keys; in place of <see cref="From"/>.</summary>
    public DynamoSortKey? Above { get; init; }

    /// <summary>The highest sort key, included.</summary>
    public DynamoSortKey? To { get; init; }

    /// <summary>Only lower sort keys; in place of <see cref="To"/>.</summary>
    public DynamoSortKey? Below { get; init; }

    /// <summary>The highest sort key comes first. The bounds keep their meaning.</summary>
    public bool Descending { get; init; }

    /// <summary>
    /// The largest number of items, from 1: of the whole enumeration, or of one page. Null: all items, and 100 in a page.
    /// </summary>
    public int? Limit { get; init; }

    /// <summary>
    /// In a typed query, an item that cannot be decoded or resolved gets an <c>Error</c>, and the other items are
    /// returned. By default such an item fails the query.
    /// </summary>
    public bool ErrorsPerItem { get; init; }

    /// <summary>
    /// The query takes any bound. By default it is refused if an item's sort key is an encoded number or time, and a bound
    /// is not. Set this for text that may look encoded, such as "p1239". A delete still judges its bounds.
    /// </summary>
    public bool BoundsAreText { get; init; }

    /// <summary>How a command or an HTTP request has written the bounds; null: they come from a .NET program.</summary>
    internal SortNotation? Notation { get; init; }

    /// <summary>A page has only the items that pass. Null: it has all.</summary>
    internal RecordFilter? Filter { get; init; }

    /// <summary>A page has no items, but their number in <see cref="QueryPage.Counted"/>.</summary>
    internal bool IsCount { get; init; }

    internal bool HasBounds => (From ?? Above ?? To ?? Below) is not null;

    /// <summary>The type that the caller has named for a part of the bounds; null: none.</summary>
    internal SortType? TypeOfPart(int index)
    {
        if (BoundsAreText) return SortType.Text;
        return Notation is { Types: var types } && index < types.Count ? types[index] : null;
    }

    /// <summary>Stands for the collection in requests and page tokens.</summary>
    internal StorageKey LeastItem => (Collection with { Sort = new DynamoSortKey(new byte[1]) }).ToStorageKey();

    /// <exception cref="DynamoBadRequestException">The query contradicts itself.</exception>
    internal SortRange ToRange()
    {
        if (Collection.Sort is not null)
            throw Bad("sort", "a query names a collection, so its key must have no sort key");
        if (Limit < 1) throw Bad("limit", $"the limit must be at least 1 (got {Limit})");
        if (From is not null && Above is not null) throw Bad("above", "a query has one lower bound: 'from' or 'above'");
        if (To is not null && Below is not null) throw Bad("below", "a query has one upper bound: 'to' or 'below'");
        if ((From ?? Above, To ?? Below) is ({ } lower, { } upper)
            && lower.Bytes.Span.SequenceCompareTo(upper.Bytes.Span) > 0)
        {
            throw Bad(
                From is null ? "above" : "from",
                "the lower bound is above the upper bound; a descending query does not swap them");
        }
        var range = SortRange.All with { IsDescending = Descending };
        if (Prefix is { } prefix) range = range.StartingWith(prefix.Bytes.Span);
        if (From is { } from) range = range.AtLeast(from.Bytes.Span);
        if (Above is { } above) range = range.Above(above.Bytes.Span);
        if (To is { } to) range = range.AtMost(to.Bytes.Span);
        return Below is { } below ? range.Below(below.Bytes.Span) : range;
    }

    /// <exception cref="DynamoBadRequestException">The limit is too high for one page.</exception>
    internal int PageSize() => (Limit ?? DynamoClient.ItemsPerPage) is <= PageMerge.MaxKeys and var size ? size
        : throw DynamoBadRequestException.Of(new(
            $"a page has at most {PageMerge.MaxKeys} items (got {Limit})", "limit", $"from 1 to {PageMerge.MaxKeys}"));

    private static DynamoBadRequestException Bad(string field, string reason) =>
        DynamoBadRequestException.Of(new(reason, field));
}

/// <summary>An item that a query has found.</summary>
/// <param name="Key">The item's key, for a put or delete.</param>
/// <param name="Result">Its siblings and context, as from a get. It has at least one value.</param>
public sealed record DynamoItem(DynamoKey Key, GetResult Result)
{
    /// <summary>The sort key of <see cref="Key"/>.</summary>
    public DynamoSortKey Sort => Key.Sort.GetValueOrDefault();
}

/// <summary>One page of a query. It may be short or empty before the end.</summary>
/// <param name="Items">In the order of the query.</param>
/// <param name="Next">The token of the next page; null: this is the last one.</param>
public sealed record QueryPage(IReadOnlyList<DynamoItem> Items, string? Next)
{
    /// <summary>The page missed its quorum: see <see cref="RequestSettings.AllowStale"/>.</summary>
    /// <remarks>For the page of a lookup, see <see cref="Indexes.IndexPage{T}.MayBeStale"/>.</remarks>
    public bool MayBeStale { get; init; }

    /// <summary>The records that were read for this page, including deleted and expired ones, which make it slow.</summary>
    public long Examined { get; init; }

    /// <summary>The number of items, if the query is a count.</summary>
    internal long Counted { get; init; }

    /// <summary>The page took several requests, or a listed item was gone when it was read.</summary>
    internal bool IsTorn { get; init; }

    /// <summary>The coordinator of the page's last request, and the hash of its cluster state.</summary>
    internal (NodeId Node, ulong StateHash) ServedBy { get; init; }
}
