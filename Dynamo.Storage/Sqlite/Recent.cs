using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Sqlite;

/// <summary>
/// The small records and hints that were written last, as the table recent has them (docs/decisions/0037-recent-records-gather.md). Each transaction adds one row there, wherever its keys
/// belong. When enough have gathered, <see cref="Settler"/> brings them to their places in kv, and new ones gather beside them.
/// </summary>
internal sealed class Recent
{
    private readonly long _enoughBytes;
    private readonly Lock _lock = new();

    /// <param name="connection">To a store, with the table recent or, from before 0.3, without it.</param>
    /// <param name="enoughBytes">So many gather.</param>
    /// <exception cref="StoreException">The table is damaged.</exception>
    public Recent(Connection connection, long enoughBytes)
    {
        _enoughBytes = enoughBytes;
        if (!connection.HasRows("sqlite_master WHERE name = 'recent'")) return;
        var rows = connection.Prepare("SELECT n, v FROM recent ORDER BY n");
        try
        {
            while (rows.Step())
            {
                var number = rows.Number(0);
                if (Gathering.Rows == 0) Gathering = new Batches(number);
                if (number != NextRow) throw new MalformedBytesException($"row {NextRow} of the table recent is missing");
                Add(rows.Blob(1).ToArray());
            }
        }
        catch (MalformedBytesException e)
        {
            throw new StoreException(connection.Damaged(e.Message), e);
        }
        finally
        {
            rows.Reset();
        }
    }

    /// <summary>Changed by the store's writer alone, which may read both without a lock.</summary>
    public Batches Gathering { get; private set; } = new(firstRow: 1);

    /// <summary>Null: none are being settled.</summary>
    public Batches? Settling { get; private set; }

    public bool IsEnough => Gathering.Bytes >= _enoughBytes;

    public bool IsEmpty => Gathering.Rows == 0 && Settling is null;

    public long NextRow => Gathering.FirstRow + Gathering.Rows;

    /// <inheritdoc cref="Batches.Expect"/>
    /// <remarks>For the store's writer alone.</remarks>
    public void Expect(ReadOnlySpan<Token> tokens)
    {
        Gathering.Expect(tokens);
        Settling?.Expect(tokens);
    }

    /// <returns>Null: the record's place in the file says what the key has.</returns>
    public RecentRecord? Find(RecordKey key)
    {
        var (token, bytes) = (key.Key.Token, key.Key.Encoded);
        lock (_lock) return Gathering.Find(key.HintFor, token, bytes) ?? Settling?.Find(key.HintFor, token, bytes);
    }

    /// <summary>The records of the next page of a scan, in two parts. They count before those of kv that are read later.</summary>
    public (RecentRecord[] Gathering, RecentRecord[] Settling) Scan(NodeId? hintFor, Token first, Token last, StorageKey? after, int max)
    {
        lock (_lock)
        {
            var (gathering, isWhole) = Page(Gathering.Between(hintFor, first, last, after), max);
            var end = isWhole ? last : gathering[^1].Token;
            return (gathering, Page(Settling?.Between(hintFor, first, end, after).Where(record => Gathering.Find(hintFor, record.Token, record.Key.Span) is null) ?? [], max).Records);
        }
    }

    /// <summary>Adds a committed row.</summary>
    /// <exception cref="MalformedBytesException">The row is damaged.</exception>
    public void Add(byte[] row)
    {
        lock (_lock)
        {
            var number = NextRow;
            Gathering.Add(row);
            var from = new ByteReader(row);
            while (!from.AtEnd)
            {
                var at = row.Length - from.Left;
                var record = RecentRecord.Read(ref from);
                if (!record.IsOf(number)) throw new MalformedBytesException($"a key in row {number} of the table recent: its checksum does not fit");
                if (!record.Value.IsEmpty)
                {
                    Gathering.Set(record, at);
                    continue;
                }
                Gathering.Remove(record);
                Settling?.Remove(record);
            }
        }
    }

    /// <summary>What has gathered is to be settled.</summary>
    public void Turn()
    {
        lock (_lock) (Settling, Gathering) = (Gathering, new Batches(NextRow));
    }

    /// <summary>All of it is in kv.</summary>
    public void Settled()
    {
        lock (_lock) Settling = null;
    }

    // The page must reach as far as the merged one can: beyond its end, older records of kv would show.
    private static (RecentRecord[] Records, bool IsWhole) Page(IEnumerable<RecentRecord> records, int max)
    {
        var page = new List<RecentRecord>();
        var bytes = 0L;
        foreach (var record in records)
        {
            page.Add(record);
            bytes += record.Bytes;
            if (page.Count == max || bytes >= PageRoom.MaxBytes) return ([.. page], false);
        }
        return ([.. page], true);
    }
}
