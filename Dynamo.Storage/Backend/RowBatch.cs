using System.Runtime.InteropServices;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Backend;

internal enum RowOperation : byte
{
    Put,
    Delete,

    /// <summary>Deletes from the key up to the value, exclusive.</summary>
    DeleteRange,
}

/// <param name="Value">The position of the value in <see cref="RowBatch.Values"/>.</param>
internal readonly record struct RowEdit(RowOperation Operation, Table Table, byte[] Key, Range Value);

/// <summary>The edits of one atomic write, in order. Reusable; not thread-safe.</summary>
internal sealed class RowBatch
{
    private readonly List<RowEdit> _edits = [];
    private int _valueStart;

    /// <summary>Encode a value here, then call <see cref="Put"/>.</summary>
    public ByteWriter Values { get; } = new();

    public ReadOnlySpan<RowEdit> Edits => CollectionsMarshal.AsSpan(_edits);

    /// <summary>The store's commit number once this batch is applied.</summary>
    public long Commit { get; set; }

    /// <summary>The store holds items or a feed index once this batch is applied.</summary>
    public bool NeedsExtendedFormat { get; set; }

    public ReadOnlySpan<byte> this[Range value] => Values.Written[value];

    /// <summary>Adds a row whose value is the bytes written to <see cref="Values"/> since the last edit.</summary>
    public Range Put(Table table, byte[] key) => Add(RowOperation.Put, table, key);

    public void Delete(Table table, byte[] key) => Add(RowOperation.Delete, table, key);

    public void DeleteRange(Table table, byte[] from, byte[] to)
    {
        Values.Append(to);
        Add(RowOperation.DeleteRange, table, from);
    }

    public void Clear()
    {
        _edits.Clear();
        Values.Clear();
        _valueStart = 0;
    }

    private Range Add(RowOperation operation, Table table, byte[] key)
    {
        var value = _valueStart..Values.Length;
        _valueStart = Values.Length;
        _edits.Add(new RowEdit(operation, table, key, value));
        return value;
    }
}
