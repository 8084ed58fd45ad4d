using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Sqlite;

/// <summary>Writes records and hints within a transaction: small ones together as a row of the table recent, others to their places in the file.</summary>
internal sealed class RecordWriter(Connection connection, Tables tables, Recent recent)
{
    // Larger ones would be written twice, and few of them share a page.
    private const int LargestRecent = 2048;

    private readonly RecordForm _form = new(connection.Damaged);
    private readonly Settler _settler = new(tables, recent);
    private readonly ByteWriter _row = new(64 << 10);
    private readonly List<Token> _tokens = [];
    private bool _hasTable;
    private int _came;

    /// <summary>A transaction has begun.</summary>
    public void Begin()
    {
        if (!_hasTable) connection.Execute(Tables.RecentSchema);
        _row.Clear();
        _tokens.Clear();
        _settler.Begin();
    }

    /// <summary>Settles older records: before newer ones are written, which must not be overwritten.</summary>
    /// <param name="bytes">For so many that came; null: for those of the last transaction.</param>
    public void Settle(int? bytes = null) => _settler.Go(bytes ?? _came, record => Add(record.HintFor, record.Token, record.Key.Span, record.Value.Span));

    public void Write(RecordKey key, Record record)
    {
        var (hintFor, token, bytes) = (key.HintFor, key.Key.Token, key.Key.Encoded);
        var stored = record.Versions.IsEmpty ? [] : _form.Encode(key.Key, record);
        if (stored.Length is > 0 and <= LargestRecent)
        {
            Add(hintFor, token, bytes, stored);
            return;
        }
        if (recent.Find(key) is not null) Add(hintFor, token, bytes, []);
        if (stored.IsEmpty) tables.Delete(key);
        else tables.Put(hintFor, token, bytes, stored);
    }

    /// <summary>The last step before the commit.</summary>
    /// <returns>Whether there is a new row.</returns>
    public bool Save()
    {
        if (_row.Length > 0) tables.PutRecent(recent.NextRow, _row.Written);
        return _row.Length > 0;
    }

    public void Committed()
    {
        _hasTable = true;
        _came = _row.Length;
        // The processor has served others during the sync, and forgotten these.
        recent.Gathering.Expect(CollectionsMarshal.AsSpan(_tokens));
        if (_came > 0) recent.Add(_row.ToArray());
        _settler.Committed();
    }

    private void Add(NodeId? hintFor, Token token, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        RecentRecord.Write(_row, recent.NextRow, hintFor, token, key, stored);
        _tokens.Add(token);
    }
}
