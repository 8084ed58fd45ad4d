using System.Buffers.Binary;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Writes a damaged key range again, a page per commit, so that the back end can drop the damaged file without
/// uncovering older rows. Indexes are derived again; only records that cannot be read are lost.
/// </summary>
internal sealed class RangeRewrite(IRowReader rows, DamagedRange range, Action<string> log)
{
    private const int PageRows = 1000;

    // A page of names ends with a slice, unless a large collection fills the slice.
    private const int MaxPageNames = 50_000;
    private const int MaxLoggedKeys = 100;

    // Every read searches the gaps, so beyond this number a page opens only one.
    private const int MaxGaps = 100;

    // The name index is sorted by token only from slice to slice.
    private readonly ulong _stepMask = range.Table == Table.Names ? (1UL << RowKeys.SliceShift) - 1 : 0;
    private ulong _next = TokenIn(range.Table, range.First);

    public DamagedRange Range => range;

    public bool IsDone { get; private set; }

    public long LostRecords { get; private set; }

    public static bool Supports(Table table) => table is Table.Records or Table.Summaries or Table.Names;

    /// <summary>Stages the next page. The rewrite must be abandoned if the transaction fails.</summary>
    public void Step(Transaction open)
    {
        var (first, end) = (new Token(_next), new Token(TokenIn(range.Table, range.Last) | _stepMask));
        var page = ReadPage(first, end, open.State.Commits, out var last);
        var (from, to) = range.Table == Table.Names ? WholeSlices(first, last) : RowKeys.Range(null, first, last, null);
        if (!range.KeepsFile && from.AsSpan().SequenceCompareTo(to) < 0) open.Batch.DeleteRange(range.Table, from, to);
        if (range.Table == Table.Records) CopyRecords(open, page, from, to);
        else if (range.Table == Table.Names) page.ForEach(row => open.PutName(row.Key));
        else page.ForEach(row => open.PutSummary(RowKeys.Of(new RecordKey(row.Key)), Requeued(open, row.Key, row.Summary)));
        (_next, IsDone) = (last.Value + 1, last == end);
    }

    // A slice that takes several commits is only overwritten, because reads go on. They skip names without a record.
    private (byte[] From, byte[] To) WholeSlices(Token first, Token last) => (
        RowKeys.Name(RowKeys.SliceOf(first) + ((first.Value & _stepMask) == 0 ? 0 : 1), []),
        RowKeys.Name(RowKeys.SliceOf(last) + ((last.Value & _stepMask) == _stepMask ? 1 : 0), []));

    // The last key of a file may be the exclusive end of a deleted range, one slice beyond the ring.
    private static ulong TokenIn(Table table, byte[] key) => table == Table.Names
        ? (ulong)Math.Min(BinaryPrimitives.ReadUInt16BigEndian(key), RowKeys.SliceOf(KeyRange.All.Last)) << RowKeys.SliceShift
        : BinaryPrimitives.ReadUInt64BigEndian(key);

    // From a table other than the damaged one.
    private List<(StorageKey Key, SummaryRow Summary)> ReadPage(Token first, Token end, long commit, out Token last)
    {
        var (page, bytes, upTo) = (new List<(StorageKey, SummaryRow)>(), 0L, end.Value);
        var (from, to) = RowKeys.Range(null, first, end, null);
        var source = range.Table == Table.Summaries ? Table.Records : Table.Summaries;
        rows.Scan(source, from, to, (row, value) =>
        {
            var key = RowKeys.KeyIn(row);
            if (key.Token.Value > upTo) return false;
            var summary = source == Table.Summaries
                ? SummaryRow.Read(value)
                : SummaryRow.Of(key, RecordRows.Decode(key, ByteReader.OfLent(value)), commit);
            page.Add((key, summary));
            if (page.Count >= PageRows || (bytes += summary.Bytes) >= PageRoom.MaxBytes)
                upTo = key.Token.Value | (page.Count < MaxPageNames ? _stepMask : 0);
            return true;
        });
        last = new Token(upTo);
        return page;
    }

    private void CopyRecords(Transaction open, List<(StorageKey Key, SummaryRow Summary)> page, byte[] from, byte[] to)
    {
        var (copied, lost, isInGap) = (new HashSet<StorageKey>(), new List<(Token First, Token Last)>(), false);
        // A damaged block fails every scan across its key range, but only the point reads of the keys inside it.
        if (RecordRows.ScanToDamage(rows, Table.Records, (from, to), Copy) is null) return;
        foreach (var (key, summary) in page)
        {
            var row = RowKeys.Of(new RecordKey(key));
            // A record that was written since lies in another file, and ends the gap.
            if (copied.Contains(key) || (TryGet(Table.Records, row) is { } value && Copy(row, value)))
            {
                isInGap &= open.State.Gaps.Ranges.Length + lost.Count >= MaxGaps;
                continue;
            }
            if (++LostRecords <= MaxLoggedKeys) log($"dropped: the record of the key {key} cannot be read");
            if (range.KeepsFile) open.Batch.Delete(Table.Records, row);
            open.Unindex(key, summary);
            if (isInGap) lost[^1] = (lost[^1].First, key.Token);
            else lost.Add((key.Token, key.Token));
            isInGap = true;
        }
        foreach (var (first, last) in lost) open.State.Gaps = open.State.Gaps.Open(first, last);

        bool Copy(ReadOnlySpan<byte> row, ReadOnlySpan<byte> value)
        {
            if (!range.KeepsFile)
            {
                open.Batch.Values.Append(value);
                open.Batch.Put(Table.Records, row.ToArray());
            }

            return copied.Add(RowKeys.KeyIn(row));
        }
    }

    // A record does not tell the commit under which it is queued.
    private SummaryRow Requeued(Transaction open, StorageKey key, SummaryRow derived)
    {
        var feed = open.State.FeedOf(key);
        if (derived.DeletedAt == 0 && feed is null) return derived;
        if (TryGet(Table.Summaries, RowKeys.Of(new RecordKey(key))) is { } stored) return SummaryRow.Read(stored);
        // The record's row could only be found by a scan of the whole index.
        if (feed?.Since < open.State.Commits) open.StartFeed(key.Bucket);
        return derived.DeletedAt == 0 ? derived
            : PlaceIn(RowKeys.Queue(DueKind.Tombstone), key) is { } queued ? derived with { DeletedAt = queued }
            : PlaceIn(RowKeys.RetainedQueue(key.Bucket), key) is { } retained
                ? derived with { DeletedAt = retained, FeedAt = retained }
            : derived;
    }

    private long? PlaceIn(byte[] queue, StorageKey key)
    {
        var (row, place) = (RowKeys.Of(new RecordKey(key)), (long?)null);
        rows.Scan(Table.Due, queue, RowKeys.PrefixEnd(queue), (due, _) =>
        {
            if (due[(queue.Length + sizeof(long))..].SequenceEqual(row)) place = RowKeys.DueIn(due[queue.Length..]).At;
            return place is null;
        });
        return place;
    }

    // A file that can be put back fails the rewrite. The copy that follows keeps the old store's files.
    private byte[]? TryGet(Table table, byte[] row)
    {
        try
        {
            return rows.Get(table, row);
        }
        catch (StoreException e) when (e is { IsOfDisk: false, IsOfWholeFile: false })
        {
            return null;
        }
    }
}
