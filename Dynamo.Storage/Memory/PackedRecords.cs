using System.Diagnostics.CodeAnalysis;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Memory;

/// <summary>Records in their binary form. Not thread-safe.</summary>
internal sealed class PackedRecords
{
    // By VersionSet.Bytes; the binary form takes less than twice as much. Blocks change, so values that are read from them must be copies.
    private const int MaxPackedBytes = ByteReader.AlwaysCopied / 2;
    private const int ScannedAtOnce = 16;

    private readonly Blocks _blocks;

    // For scans; null: there are none.
    private readonly OrderedPlaces<Place>? _order;

    // For reads of single keys, which a snapshot does not serve.
    private readonly PlaceTable? _places;

    // Records that are too large for a block stay as they are; their slots hold only the keys.
    private readonly Dictionary<StorageKey, Record> _large = [];
    private readonly ByteWriter _content = new(4096);

    /// <param name="isOrdered">False: for records that are only read one by one.</param>
    public PackedRecords(bool isOrdered = true)
    {
        _blocks = new Blocks();
        _order = isOrdered ? new OrderedPlaces<Place>(_blocks.KeyAt) : null;
        _places = new PlaceTable(_blocks);
    }

    private PackedRecords(PackedRecords original)
    {
        _blocks = original._blocks.Frozen();
        _order = original._order!.Frozen(_blocks.KeyAt);
        _large = new Dictionary<StorageKey, Record>(original._large);
        Count = original.Count;
    }

    public int Count { get; private set; }

    /// <summary>Bytes of all keys and records.</summary>
    public long ContentBytes { get; private set; }

    /// <summary>The memory of all records that are not large.</summary>
    public long Bytes => _blocks.Bytes;

    /// <inheritdoc cref="IStorageEngine.Expect"/>
    public void Expect(ReadOnlySpan<Token> tokens) => _places!.Expect(tokens);

    /// <returns>Null when there is none.</returns>
    public Record? Find(StorageKey key) => PlaceOf(key) is { } place ? RecordAt(place, key) : null;

    /// <summary>Where the key's record is until the next write of any key; null: there is none.</summary>
    public Place? PlaceOf(StorageKey key) => _places!.Find(key.Token.Value, key.Encoded);

    /// <param name="isInPlace">The next write may change the value of a lone sibling: it is not copied.</param>
    public Record RecordAt(Place place, StorageKey key, bool isInPlace = false)
    {
        var content = isInPlace ? new ByteReader(ContentAt(place)) : ByteReader.OfLent(SpanAt(place));
        content.BytesInPlace();
        return content.AtEnd ? _large[key] : VersionCodec.ReadRecord(ref content, SlotAt(place).Digest, isInPlace);
    }

    /// <summary>Applies the mutation and writes its result, if it takes the record's whole place: see <see cref="Mutation.TryReplace"/>.</summary>
    /// <returns>False: nothing was done.</returns>
    public bool TryReplace(Mutation mutation, Place place, MintingStore store, [NotNullWhen(true)] out Applied? applied)
    {
        applied = null;
        if (!TryHold(place, out var held) || !mutation.TryReplace(held, store, out applied)) return false;
        // Almost always the tenure stays, and the set has its binary form.
        var set = VersionCodec.FormOf(applied.Versions);
        if (applied.TenureStart != held.TenureStart || set.Length == 0 || !TryReplaceSet(place, held, set, applied.DigestAfter)) Write(mutation.Key.Key, place, applied.After);
        return true;
    }

    /// <summary>Writes the set if it replaces all of its key's record, and fits in its place.</summary>
    /// <returns>Null: nothing was done.</returns>
    public RecordChange? TryReplace(PackedMerge merge)
    {
        if (_places!.Find(merge.Token.Value, merge.Key) is not { } place || !TryHold(place, out var held) || !merge.Set.Replaces(held.Set)) return null;
        var digest = merge.Digest();
        return TryReplaceSet(place, held, merge.Set, digest) ? new RecordChange(merge.Token, held.Digest ^ digest) : null;
    }

    /// <returns>Null when there is none.</returns>
    public ulong? FindDigest(StorageKey key) => PlaceOf(key) is { } place ? SlotAt(place).Digest : null;

    public void Write(StorageKey key, Record record) => Write(key, PlaceOf(key), record);

    /// <param name="at">As <see cref="PlaceOf"/> has just said.</param>
    public void Write(StorageKey key, Place? at, Record record)
    {
        var (token, digest) = (key.Token.Value, record.Digest(key));
        if (at is { } replaced) ContentBytes -= BytesAt(replaced, key);
        var content = Encoded(key, record);
        ContentBytes += content.Length;
        if (at is not { } former)
        {
            var place = _blocks.Add(token, digest, content);
            _places!.Add(token, place);
            _order?.Set(token, key.Encoded, place);
            Count++;
        }
        else
        {
            if (_blocks[former.Block].TryReplace(former.At, digest, kept: 0, content)) return;
            Move(token, key.Encoded, former, _blocks.Add(token, digest, content));
            _blocks.Free(former);
        }
        Tidy();
    }

    public void Remove(StorageKey key)
    {
        if (PlaceOf(key) is not { } place) return;
        ContentBytes -= BytesAt(place, key);
        _order?.Remove(key.Token.Value, key.Encoded);
        _places!.Remove(key.Token.Value, place);
        _blocks.Free(place);
        _large.Remove(key);
        Count--;
        Tidy();
    }

    /// <inheritdoc cref="IStorageEngine.Scan"/>
    public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max)
    {
        var page = new List<StoredRecord>();
        var room = PageRoom.For(max);
        using var all = _order!.Between(first, last, after).GetEnumerator();
        Span<(Token Token, Place Place)> next = stackalloc (Token, Place)[Math.Clamp(max, 1, ScannedAtOnce)];
        while (ExpectNext(all, next) is > 0 and var count)
        {
            foreach (var (token, place) in next[..count])
            {
                var key = StorageKey.FromEncoded(_blocks.KeyAt(place), token);
                var stored = new StoredRecord(key, RecordAt(place, key));
                if (!room.TryTake(PageRoom.SizeOf(key, stored.Record.Versions))) return page;
                page.Add(stored);
            }
        }
        return page;
    }

    /// <summary>The records as they are now, for reading at any time. What is written later is written elsewhere.</summary>
    public PackedRecords Frozen() => new(this);

    // Neighbours in the order lie anywhere in memory: see Expected.
    private int ExpectNext(IEnumerator<(Token Token, Place Place)> all, Span<(Token Token, Place Place)> next)
    {
        var count = 0;
        while (count < next.Length && all.MoveNext()) next[count++] = all.Current;
        foreach (var (_, place) in next[..count]) _blocks[place.Block].Expect(place.At);
        return count;
    }

    // False: the record is a large one.
    private bool TryHold(Place place, out HeldRecord held)
    {
        var block = _blocks[place.Block];
        block.ExpectRest(place.At);
        var content = ByteReader.OfLent(block.SpanAt(place.At));
        content.BytesInPlace();
        held = content.AtEnd ? default : new HeldRecord(content.Count(), block.SlotAt(place.At).Digest, content.Rest);
        return !held.Set.IsEmpty;
    }

    private bool TryReplaceSet(Place place, HeldRecord held, PackedSet set, ulong digest)
    {
        var block = _blocks[place.Block];
        if (set.Length > MaxPackedBytes || !block.TryReplace(place.At, digest, kept: block.SlotAt(place.At).Length - held.Set.Length, set.Head, set.Value)) return false;
        ContentBytes += set.Length - held.Set.Length;
        return true;
    }

    private void Move(ulong token, ReadOnlySpan<byte> key, Place from, Place to)
    {
        _places!.Move(token, from, to);
        _order?.Set(token, key, to);
    }

    private Slot SlotAt(Place place) => _blocks[place.Block].SlotAt(place.At);

    private ReadOnlyMemory<byte> ContentAt(Place place) => _blocks[place.Block].ContentAt(place.At);

    private ReadOnlySpan<byte> SpanAt(Place place) => _blocks[place.Block].SpanAt(place.At);

    private long BytesAt(Place place, StorageKey key) => SlotAt(place).Length + (_large.Count > 0 && _large.TryGetValue(key, out var large) ? large.Versions.Bytes : 0);

    private ReadOnlySpan<byte> Encoded(StorageKey key, Record record)
    {
        _content.Clear();
        _content.Bytes(key.Encoded);
        if (record.Versions.Bytes > MaxPackedBytes)
        {
            _large[key] = record;
            ContentBytes += record.Versions.Bytes;
            return _content.Written;
        }
        if (_large.Count > 0) _large.Remove(key);
        VersionCodec.Write(_content, record);
        return _content.Written;
    }

    // Moves what is left in blocks that are half empty: the store takes at most about twice the room of its records.
    private void Tidy()
    {
        while (_blocks.TakeSparse() is { } number)
        {
            foreach (var at in _blocks[number].Places)
            {
                var place = new Place(number, at);
                var token = SlotAt(place).Token;
                var key = _blocks.KeyAt(place);
                // Slots that the table does not name were freed.
                if (_places!.Find(token, key) == place) Move(token, key, place, _blocks.Add(token, SlotAt(place).Digest, SpanAt(place)));
            }
            _blocks.Drop(number);
        }
    }
}
