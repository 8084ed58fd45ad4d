using System.IO.Hashing;
using System.Text;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Legacy;

/// <summary>
/// Reads the SQLite stores of formats 2 to 4 (docs/internals/formats.md). Format 3 added a checksum to each value.
/// Format 4 added the log table `recent`, whose last entry for a key overrides the other tables.
/// </summary>
internal sealed class LegacyStore(Connection connection, int format) : IStoreSource
{
    // After a damaged page, the scan resumes 1/2^24 of the ring further on, then twice as far, and so on.
    private const long FirstSkip = 1L << 40;

    public int Format => format;

    /// <summary>A damaged key or log entry is skipped too, although that may uncover an older record.</summary>
    public bool IsSalvage { get; init; }

    public StoreState State { get => field ??= ReadState(); set; }

    // The other values are caches: hash trees and a transfer's cursor.
    public IEnumerable<(string Name, byte[] Value)> NamedValues() =>
        Meta("cluster") is { } cluster ? [("cluster", cluster)] : [];

    public IEnumerable<(RecordKey Key, Record Record)> Records(Action<string, KeyRange> skipped) =>
        Records(reason => skipped(reason, KeyRange.All));

    private IEnumerable<(RecordKey Key, Record Record)> Records(Action<string> skipped)
    {
        // The setting dynamo.storage.recent-bytes has bounded the log.
        var latest = new Dictionary<RecordKey, Row>();
        foreach (var row in Log(skipped))
        {
            // An empty entry says that the tables are right again.
            if (row.Value.IsEmpty) latest.Remove(row.Key);
            else latest[row.Key] = row;
        }
        var rows = Rows("NULL", "kv", skipped).Concat(Rows("NULL", "kvx", skipped)).Concat(Rows("o", "hint", skipped))
            .Where(row => !latest.ContainsKey(row.Key))
            .Concat(latest.Values.OrderBy(row => row.Key.HintFor).ThenBy(row => row.Key.Key.Token));
        foreach (var (key, value) in rows)
            if (Decode(key.Key, value.Span, skipped) is { } record) yield return (key, record);
    }

    private StoreState ReadState()
    {
        var store = new ByteReader(Meta("store"));
        _ = store.Int();
        var state = new StoreState(new StoreOwner(store.Text(), store.Text())) { Gaps = StoreGaps.None };
        var counters = new ByteReader(Meta("counters"));
        return counters.AtEnd ? state : state with
        {
            Sequence = counters.Count(),
            Commits = counters.Count(),
            Figures = new StoreFigures(counters.Count(), counters.Count(), counters.Count(), counters.Count()),
        };
    }

    private byte[]? Meta(string name)
    {
        var row = connection.Prepare("SELECT value FROM meta WHERE name = ?1").Bind(1, name);
        return row.Step() ? Checked(row.Blob(0), Encoding.UTF8.GetBytes(name)).ToArray() : null;
    }

    private IEnumerable<Row> Rows(string owner, string table, Action<string> skipped)
    {
        var rows = connection.Prepare($"SELECT {owner}, t, k, v FROM {table} WHERE t >= ?1").Bind(1, long.MinValue);
        var (token, skip) = (long.MinValue, FirstSkip);
        while (true)
        {
            try
            {
                if (!rows.Step()) yield break;
            }
            catch (StoreException e) when (!e.IsOfDisk)
            {
                skipped($"a part of the table {table} cannot be read: {e.Message}");
                // Hints are sorted by owner first, so their scan cannot resume at a token.
                if (table == "hint" || token > long.MaxValue - skip) yield break;
                rows.Bind(1, token += skip);
                skip = Math.Min(skip * 2, FirstSkip << 10);
                continue;
            }
            (token, skip) = (rows.Number(1), FirstSkip);
            RecordKey? key = null;
            // The stored token has its top bit flipped, so that SQLite's signed order is the ring's.
            Tolerate(skipped, () => key = KeyOf(rows.Blob(0), (ulong)(token ^ long.MinValue), rows.Blob(2)));
            if (key is not null) yield return new Row(key.Value, rows.Blob(3).ToArray());
        }
    }

    private List<Row> Log(Action<string> skipped)
    {
        var entries = new List<Row>();
        Tolerate(skipped, () =>
        {
            if (!connection.HasRows("sqlite_master WHERE name = 'recent'")) return;
            var rows = connection.Prepare("SELECT n, v FROM recent ORDER BY n");
            for (long? next = null; rows.Step(); next = rows.Number(0) + 1)
            {
                if (next < rows.Number(0))
                    Tolerate(skipped, () => throw new MalformedBytesException($"row {next} of the table recent is missing"));
                Tolerate(skipped, () => entries.AddRange(LogEntries(rows.Number(0), rows.Blob(1).ToArray())));
            }
        });
        return entries;
    }

    private void Tolerate(Action<string> skipped, Action read)
    {
        try
        {
            read();
        }
        catch (Exception e) when (IsSalvage && e is MalformedBytesException or StoreException { IsOfDisk: false })
        {
            skipped(e.Message);
        }
    }

    private static List<Row> LogEntries(long number, byte[] row)
    {
        var entries = new List<Row>();
        for (var from = new ByteReader(row); !from.AtEnd;)
        {
            var owner = from.BytesInPlace();
            var token = from.Fixed64();
            var key = from.BytesInPlace();
            var seed = number ^ (long)token ^ (owner.IsEmpty ? 0 : (long)XxHash3.HashToUInt64(owner));
            if (from.Fixed32() != (uint)XxHash3.HashToUInt64(key, seed))
                throw new MalformedBytesException($"checksum mismatch in row {number} of the table recent");
            entries.Add(new Row(KeyOf(owner, token, key), from.Bytes()));
        }
        return entries;
    }

    private Record? Decode(StorageKey key, ReadOnlySpan<byte> value, Action<string> skipped)
    {
        try
        {
            var from = ByteReader.OfLent(Checked(value, key.Encoded));
            return VersionCodec.ReadRecord(ref from);
        }
        catch (MalformedBytesException e)
        {
            skipped($"the record of the key {key} cannot be read: {e.Message}");
            return null;
        }
    }

    private ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> value, ReadOnlySpan<byte> key) =>
        format >= 3 ? Checksum.Checked(value, key) : value;

    private static RecordKey KeyOf(ReadOnlySpan<byte> owner, ulong token, ReadOnlySpan<byte> key) => new(
        StorageKey.FromEncoded(key, new Token(token)),
        owner.IsEmpty ? null : new NodeId(Encoding.UTF8.GetString(owner)));

    private readonly record struct Row(RecordKey Key, ReadOnlyMemory<byte> Value);
}
