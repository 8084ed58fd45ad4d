using System.Text;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Memory;

namespace Dynamo.Storage.Sqlite;

/// <summary>A record in a row of the table recent.</summary>
/// <param name="Owner">The name of the node that a hint is for; empty: the record is the node's own.</param>
/// <param name="Check">Of owner, token and key, and the row's number. The value has its own.</param>
/// <param name="Value">In the stored form. Empty: what earlier rows say of the key does not count any more.</param>
internal readonly record struct RecentRecord(ReadOnlyMemory<byte> Owner, Token Token, ReadOnlyMemory<byte> Key, uint Check, ReadOnlyMemory<byte> Value)
{
    public int Bytes => Key.Length + Value.Length;

    public static RecentRecord Read(ref ByteReader from) => new(from.Bytes(), new Token(from.Fixed64()), from.Bytes(), from.Fixed32(), from.Bytes());

    public static void Write(ByteWriter to, long row, NodeId? hintFor, Token token, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<byte> owner = hintFor is { } node ? Encoding.UTF8.GetBytes(node.Name) : [];
        to.Bytes(owner);
        to.Fixed64(token.Value);
        to.Bytes(key);
        to.Fixed32(Checksum.Of(key, owner, token, row));
        to.Bytes(value);
    }

    /// <returns>False: owner, token or key are damaged, or the record belongs to another row.</returns>
    public bool IsOf(long row) => Check == Checksum.Of(Key.Span, Owner.Span, Token, row);

    public NodeId? HintFor => Owner.IsEmpty ? null : new NodeId(Encoding.UTF8.GetString(Owner.Span));
}

/// <summary>Rows of the table recent that follow one another, and where in them the last record of each key is. Not thread-safe.</summary>
internal sealed class Batches
{
    private readonly List<byte[]> _rows = [];

    // The node's own records first, then hints for each owner.
    private readonly List<(NodeId? HintFor, OrderedPlaces<Place> Places)> _places = [];

    /// <param name="firstRow">The number of the first row that will be added.</param>
    public Batches(long firstRow)
    {
        FirstRow = firstRow;
        Begin(null);
    }

    public long FirstRow { get; }

    public int Rows => _rows.Count;

    /// <summary>Null for the node's own records, and the owners of hints.</summary>
    public IReadOnlyList<NodeId?> Owners => [.. _places.Select(all => all.HintFor)];

    public long Bytes { get; private set; }

    public int BytesOf(int row) => _rows[row].Length;

    /// <summary>Adds a row, but no record of it.</summary>
    public void Add(byte[] row)
    {
        _rows.Add(row);
        Bytes += row.Length;
    }

    /// <param name="at">The record's place in the row that was added last.</param>
    public void Set(RecentRecord record, int at) =>
        (PlacesOf(record.HintFor) ?? Begin(record.HintFor)).Set(record.Token.Value, record.Key.Span, new Place(_rows.Count - 1, at));

    public void Remove(RecentRecord record) => PlacesOf(record.HintFor)?.Remove(record.Token.Value, record.Key.Span);

    /// <summary>The node's own records of these keys are read or set soon: see <see cref="Expected"/>.</summary>
    public void Expect(ReadOnlySpan<Token> tokens) => PlacesOf(null)!.Expect(tokens, place => Expected.TouchItem(_rows[place.Row], place.At));

    public RecentRecord? Find(NodeId? hintFor, Token token, ReadOnlySpan<byte> key) => PlacesOf(hintFor)?.Find(token.Value, key) is { } place ? At(place) : null;

    /// <inheritdoc cref="OrderedPlaces{T}.Between"/>
    public IEnumerable<RecentRecord> Between(NodeId? hintFor, Token first, Token last, StorageKey? after) =>
        PlacesOf(hintFor)?.Between(first, last, after).Select(found => At(found.Place)) ?? [];

    private OrderedPlaces<Place>? PlacesOf(NodeId? hintFor)
    {
        foreach (var (owner, places) in _places)
            if (owner == hintFor) return places;
        return null;
    }

    private OrderedPlaces<Place> Begin(NodeId? hintFor)
    {
        var places = new OrderedPlaces<Place>(place => At(place).Key.Span);
        _places.Add((hintFor, places));
        return places;
    }

    private RecentRecord At(Place place)
    {
        var from = new ByteReader(_rows[place.Row].AsMemory(place.At));
        return RecentRecord.Read(ref from);
    }

    private readonly record struct Place(int Row, int At);
}
