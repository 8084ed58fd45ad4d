using System.Collections;
using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Memory;

/// <returns>The encoded key of the record at a place.</returns>
internal delegate ReadOnlySpan<byte> KeyAt<T>(T place);

/// <summary>The places of records, by token, then key. Not thread-safe.</summary>
internal sealed class OrderedPlaces<T>(KeyAt<T> keyAt)
    where T : unmanaged
{
    // Short lists make for quick inserts, and a write after a snapshot copies only one.
    private const int TopBits = 12;

    // By the top bits of the tokens, each list in order.
    private readonly List<Entry>?[] _lists = new List<Entry>?[1 << TopBits];

    // Those that a snapshot reads too.
    private readonly BitArray _isShared = new(1 << TopBits);

    public T? Find(ulong token, ReadOnlySpan<byte> key) =>
        _lists[ListOf(token)] is { } list && IndexOf(list, token, key) is >= 0 and var at ? list[at].Place : null;

    /// <summary><see cref="Find"/> or <see cref="Set"/> follows for each of these keys: see <see cref="Expected"/>. First the lists of all are read, and then their records.</summary>
    /// <param name="expect">Fetches the record at a place.</param>
    public void Expect(ReadOnlySpan<Token> tokens, Action<T> expect)
    {
        foreach (var token in tokens)
            if (EntriesOf(token) is { IsEmpty: false } entries) Expected.Touch(in entries[entries.Length / 2]);
        foreach (var token in tokens)
            if (EntriesOf(token) is var entries && entries.BinarySearch(new ByToken(token.Value)) is >= 0 and var at) expect(entries[at].Place);
    }

    /// <summary>Adds the record, or says where it is now.</summary>
    public void Set(ulong token, ReadOnlySpan<byte> key, T place)
    {
        var list = OwnList(token);
        var at = IndexOf(list, token, key);
        if (at >= 0) list[at] = new Entry(token, place);
        else list.Insert(~at, new Entry(token, place));
    }

    public void Remove(ulong token, ReadOnlySpan<byte> key)
    {
        if (Find(token, key) is null) return;
        var list = OwnList(token);
        list.RemoveAt(IndexOf(list, token, key));
        if (list.Count < list.Capacity / 8) list.TrimExcess();
    }

    /// <summary>The records from first to last token, after a key.</summary>
    public IEnumerable<(Token Token, T Place)> Between(Token first, Token last, StorageKey? after)
    {
        var (from, key) = after is { } known && known.Token.CompareTo(first) >= 0 ? (known.Token.Value, known.Encoded) : (first.Value, []);
        for (var i = ListOf(from); i <= ListOf(last.Value); i++)
        {
            if (_lists[i] is not { } list) continue;
            for (var at = i == ListOf(from) ? IndexAfter(list, from, key) : 0; at < list.Count; at++)
            {
                if (list[at].Token > last.Value) yield break;
                yield return (new Token(list[at].Token), list[at].Place);
            }
        }
    }

    /// <summary>The places as they are now, for reading at any time.</summary>
    /// <param name="keys">Of the copy: keys that never change.</param>
    public OrderedPlaces<T> Frozen(KeyAt<T> keys)
    {
        _isShared.SetAll(true);
        var copy = new OrderedPlaces<T>(keys);
        _lists.CopyTo(copy._lists, 0);
        return copy;
    }

    private static int ListOf(ulong token) => (int)(token >> (64 - TopBits));

    private ReadOnlySpan<Entry> EntriesOf(Token token) => CollectionsMarshal.AsSpan(_lists[ListOf(token.Value)]);

    private List<Entry> OwnList(ulong token)
    {
        var number = ListOf(token);
        if (_isShared[number]) _lists[number] = [.. _lists[number] ?? []];
        _isShared[number] = false;
        return _lists[number] ??= [];
    }

    private int IndexAfter(List<Entry> list, ulong token, ReadOnlySpan<byte> key)
    {
        var at = IndexOf(list, token, key);
        return at < 0 ? ~at : at + 1;
    }

    /// <returns>The entry's index, or the complement of the one where it belongs.</returns>
    private int IndexOf(List<Entry> list, ulong token, ReadOnlySpan<byte> key)
    {
        var entries = CollectionsMarshal.AsSpan(list);
        var (low, high) = (0, entries.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = entries[middle].Token.CompareTo(token);
            if (order == 0) order = keyAt(entries[middle].Place).SequenceCompareTo(key);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return ~low;
    }

    private readonly record struct Entry(ulong Token, T Place);

    // Unlike IndexOf, a search with this reads no record.
    private readonly record struct ByToken(ulong Token) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => Token.CompareTo(other.Token);
    }
}
