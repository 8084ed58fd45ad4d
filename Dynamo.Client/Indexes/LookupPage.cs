using Dynamo.Client.Paging;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Collects one page of a lookup. A record's place is its first entry within the bounds, whichever of its entries the scan has
/// met. So a record whose sort field has changed is found by its former entry, and one with siblings comes once.
/// </summary>
/// <param name="query">Of the entries.</param>
/// <param name="token">Of the page.</param>
/// <param name="filter">A further condition on the records.</param>
internal sealed class LookupPage(DynamoQuery query, string token, Func<IndexedRecord, bool> filter)
{
    private readonly int _size = query.PageSize();
    private readonly SortRange _bounds = query.ToRange();
    private readonly SortRange _unread = QueryToken.Resume(token, query.LeastItem, query.ToRange());
    private readonly Dictionary<DynamoKey, Placed> _found = [];

    // The found records whose places the scan has not reached.
    private readonly List<Placed> _ahead = [];
    private long _bytes;
    private int _dead;

    /// <summary>The entries that have added no record.</summary>
    public int Skipped { get; private set; }

    /// <summary>Most entries so far were of records that lack the term.</summary>
    public bool IsMostlyDead => 2 * _dead > Skipped + _found.Count;

    public int Room => _bytes >= DynamoClient.MaxPageBytes ? 0 : Math.Max(0, _size - (_found.Count - _ahead.Count));

    /// <summary>Takes the entries in the order of the query.</summary>
    /// <param name="entry">The next entry.</param>
    /// <param name="record">Null: the entry's record lacks the term.</param>
    public void Add(DynamoItem entry, IndexedRecord? record)
    {
        if (record is not null && !_found.ContainsKey(record.Change.Key) && PlaceOf(record, entry) is { } placed && filter(record))
        {
            _found[record.Change.Key] = placed;
            if (placed.Entry != entry.Key) _ahead.Add(placed);
            _bytes += ResultSize.Of(record.Change.Result);
        }
        else
        {
            Skipped++;
            if (record is null) _dead++;
        }
        if (_ahead.Count > 0) Reach(entry.Key);
    }

    /// <param name="next">The token that follows the scan; null: it has reached the end of the bounds.</param>
    /// <returns>The page, its token, and the records that a later page must find by their entries.</returns>
    public (List<IndexedRecord> Records, string? Next, Placed[] Deferred) End(string? next)
    {
        var rest = next is null ? null : QueryToken.Resume(next, query.LeastItem, _bounds);
        List<Placed> all = [.. _found.Values];
        all.Sort((one, other) => Compare(one.Entry, other.Entry));
        var count = all.Count(placed => rest?.Contains(SortOf(placed.Entry)) != true);
        if (count > _size)
        {
            count = _size;
            next = QueryToken.Of(query.LeastItem, query.Descending, SortOf(all[count - 1].Entry));
        }
        return ([.. all.Take(count).Select(placed => placed.Record)], next, [.. all.Skip(count)]);
    }

    private static ReadOnlySpan<byte> SortOf(DynamoKey entry) => entry.Sort.GetValueOrDefault().Bytes.Span;

    private void Reach(DynamoKey entry) => _ahead.RemoveAll(found => Compare(found.Entry, entry) <= 0);

    private int Compare(DynamoKey one, DynamoKey other) =>
        query.Descending ? SortOf(other).SequenceCompareTo(SortOf(one)) : SortOf(one).SequenceCompareTo(SortOf(other));

    // Null: the record is outside the bounds, or its place is in an earlier page.
    private Placed? PlaceOf(IndexedRecord record, DynamoItem met)
    {
        DynamoKey? first = null;
        foreach (var entry in record.Entries)
        {
            if (!IndexedRecord.AreOfOneTerm(entry, met.Key) || !_bounds.Contains(SortOf(entry))) continue;
            if (first is null || Compare(entry, first.Value) < 0) first = entry;
        }
        return first is { } place && _unread.Contains(SortOf(place)) ? new(place, record) : null;
    }

    internal sealed record Placed(DynamoKey Entry, IndexedRecord Record);
}
