using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>Reads records, hints and summaries. Damage is reported with a key after which a scan can resume.</summary>
internal static class RecordRows
{
    // Where not even the keys can be read, a scan skips 1/65,536 of the ring at a time.
    private const ulong SkippedTokens = 1UL << 48;

    public static byte[]? GetRow(this IRowReader rows, Table table, RecordKey key)
    {
        try
        {
            return rows.Get(table, RowKeys.Of(key));
        }
        catch (StoreException e)
        {
            throw Unreadable(key.Key, e);
        }
    }

    public static Record Decode(StorageKey key, ByteReader row, ulong digest = 0)
    {
        try
        {
            row = row with { SharesLargeValues = true };
            if (row.AtEnd) return Record.None;
            var record = VersionCodec.ReadRecord(ref row, digest);
            if (!row.AtEnd) record.FeedAt = row.Count();
            return record;
        }
        catch (MalformedBytesException e)
        {
            throw Unreadable(key, e);
        }
    }

    public static Record GetRecord(this IRowReader rows, RecordKey key) =>
        Decode(key.Key, new ByteReader(rows.GetRow(RowKeys.TableOf(key.HintFor), key)));

    public static SummaryRow GetSummary(this IRowReader rows, StorageKey key) =>
        rows.GetRow(Table.Summaries, new RecordKey(key)) is { } row ? SummaryRow.Read(row) : default;

    /// <inheritdoc cref="IStorageEngine.Scan"/>
    public static List<StoredRecord> ScanRecords(
        this IRowReader rows, NodeId? hintFor, Token first, Token last, StorageKey? after, int max)
    {
        var (page, room, ownerBytes) = (new List<StoredRecord>(), PageRoom.For(max), RowKeys.Owner(hintFor).Length);
        var damage = ScanToDamage(rows, RowKeys.TableOf(hintFor), RowKeys.Range(hintFor, first, last, after), (k, v) =>
        {
            if (!room.TryTake(k.Length + v.Length)) return false;
            var key = RowKeys.KeyIn(k[ownerBytes..]);
            page.Add(new StoredRecord(key, Decode(key, ByteReader.OfLent(v))));
            return !room.IsFull;
        });
        if (damage is null || page.Count > 0) return page;
        if (hintFor is not null) return Skip<StoredRecord>(damage, first, last, after);

        // A damaged block fails every scan across its key range, but only the point reads of the keys inside it.
        while (rows.ScanSummaries(first, last, after, 1) is [var next])
        {
            var record = rows.GetRecord(new RecordKey(next.Key));
            if (!record.Versions.IsEmpty) return [new StoredRecord(next.Key, record)];
            after = next.Key;
        }
        return [];
    }

    /// <inheritdoc cref="IStorageEngine.ScanSummaries"/>
    public static List<KeySummary> ScanSummaries(
        this IRowReader rows, Token first, Token last, StorageKey? after, int max)
    {
        var (page, room) = (new List<KeySummary>(), PageRoom.For(max));
        var damage = ScanToDamage(rows, Table.Summaries, RowKeys.Range(null, first, last, after), (k, v) =>
        {
            if (!room.TryTake(k.Length)) return false;
            page.Add(SummaryRow.Read(v).For(RowKeys.KeyIn(k)));
            return !room.IsFull;
        });
        return damage is null || page.Count > 0 ? page : Skip<KeySummary>(damage, first, last, after);
    }

    /// <inheritdoc cref="IStorageEngine.ScanDue"/>
    public static List<DueKey> ScanQueue(this IRowReader rows, byte[] queue, long upTo, DueKey? after, int max)
    {
        var page = new List<DueKey>();
        var from = after is { } last ? RowKeys.After(RowKeys.Due(queue, last)) : queue;
        rows.Scan(Table.Due, from, RowKeys.PrefixEnd(RowKeys.Due(queue, Math.Max(0, upTo))), (key, _) =>
        {
            page.Add(RowKeys.DueIn(key[queue.Length..]));
            return page.Count < max;
        });
        return page;
    }

    /// <returns>The damage that ended the scan, or null.</returns>
    public static StoreException? ScanToDamage(
        IRowReader rows, Table table, (byte[] From, byte[] To) range, RowVisitor visit)
    {
        try
        {
            rows.Scan(table, range.From, range.To, visit);
            return null;
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            return e;
        }
    }

    private static List<T> Skip<T>(StoreException damage, Token first, Token last, StorageKey? after)
    {
        if (damage.Damaged is not null) throw damage;
        if (after?.Token.Value >= last.Value) return [];
        var at = Math.Max(first.Value, after?.Token.Value ?? 0);
        var resumeAt = new Token(at + Math.Min(SkippedTokens, last.Value - at));
        throw new StoreException($"the keys from token {new Token(at)} to {resumeAt} cannot be read: {damage.Message}")
        {
            Damaged = StorageKey.At(resumeAt),
        };
    }

    private static StoreException Unreadable(StorageKey key, Exception cause) =>
        new($"the record of the key {key} cannot be read: {cause.Message}", cause)
        {
            Damaged = cause is StoreException { IsOfDisk: true } ? null : key,
            IsOfDisk = cause is StoreException { IsOfDisk: true },
        };
}
