using System.Runtime.CompilerServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Memory;

/// <summary>
/// Finds the place of a key in two steps through memory, whatever the number of keys: most of what a read costs is waiting for memory. A hash table with linear
/// probing, in segments that grow one at a time, so that no write waits for long. Not thread-safe.
/// </summary>
internal sealed class PlaceTable(Blocks blocks)
{
    private const int SegmentBits = 8;
    private const int LeastEntries = 16;
    private readonly Segment[] _segments = new Segment[1 << SegmentBits];

    // Tokens are hashes that anyone can compute. Mixed with a secret, they do not tell which keys are neighbours here.
    private readonly ulong _secret = (ulong)Random.Shared.NextInt64() | 1;

    /// <returns>Null: the key has no record.</returns>
    public Place? Find(ulong token, ReadOnlySpan<byte> key)
    {
        var hash = HashOf(token);
        if (SegmentOf(hash).Entries is not { IsEmpty: false } entries) return null;
        for (var i = HomeOf(hash, entries.Length); !entries[i].IsFree; i = Next(i, entries))
            if (entries[i].Token == token && blocks.KeyAt(entries[i].Place).SequenceEqual(key)) return entries[i].Place;
        return null;
    }

    /// <summary><see cref="Find"/> follows for each of these keys: see <see cref="Expected"/>. First the entries of all are read, and then their records.</summary>
    /// <remarks>As a part of a large method, it would read the headers of the arrays after all.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Expect(ReadOnlySpan<Token> tokens)
    {
        foreach (var token in tokens)
        {
            var hash = HashOf(token.Value);
            if (SegmentOf(hash).Entries is { IsEmpty: false } entries) Expected.Touch(in entries[HomeOf(hash, entries.Length)]);
        }
        foreach (var token in tokens)
            if (PlaceOf(token.Value) is { IsNone: false } place) blocks[place.Block].Expect(place.At);
    }

    public void Add(ulong token, Place place)
    {
        ref var segment = ref SegmentOf(HashOf(token));
        var entries = segment.Entries.IsEmpty ? Resize(ref segment, LeastEntries) : segment.Entries;
        if (segment.Count > entries.Length / 4 * 3) entries = Resize(ref segment, entries.Length * 2);
        Put(entries, new Entry(token, place));
        segment.Count++;
    }

    public void Move(ulong token, Place from, Place to)
    {
        var entries = SegmentOf(HashOf(token)).Entries;
        entries[IndexOf(entries, token, from)] = new Entry(token, to);
    }

    public void Remove(ulong token, Place place)
    {
        ref var segment = ref SegmentOf(HashOf(token));
        var entries = segment.Entries;
        var free = IndexOf(entries, token, place);
        segment.Count--;
        // Entries behind the gap that were put there for lack of room come forward: a search ends at the first gap.
        for (var i = Next(free, entries); !entries[i].IsFree; i = Next(i, entries))
        {
            if (Distance(HomeOf(HashOf(entries[i].Token), entries.Length), i, entries) < Distance(free, i, entries)) continue;
            entries[free] = entries[i];
            free = i;
        }
        entries[free] = default;
        if (entries.Length > LeastEntries && segment.Count < entries.Length / 8) Resize(ref segment, entries.Length / 2);
    }

    private static int Next(int i, Span<Entry> entries) => (i + 1) & (entries.Length - 1);

    private static int Distance(int from, int to, Span<Entry> entries) => (to - from) & (entries.Length - 1);

    // The top bits choose the segment, the next ones the entry.
    private static int HomeOf(ulong hash, int entries) => (int)((hash << SegmentBits) >> 32) & (entries - 1);

    // Of the first key with the token: almost always there is one.
    private Place PlaceOf(ulong token)
    {
        var hash = HashOf(token);
        if (SegmentOf(hash).Entries is not { IsEmpty: false } entries) return default;
        var i = HomeOf(hash, entries.Length);
        while (entries[i].Token != token && !entries[i].IsFree) i = Next(i, entries);
        return entries[i].Place;
    }

    private int IndexOf(Span<Entry> entries, ulong token, Place place)
    {
        var i = HomeOf(HashOf(token), entries.Length);
        while (entries[i].Place != place) i = Next(i, entries);
        return i;
    }

    private ulong HashOf(ulong token) => token * _secret;

    private ref Segment SegmentOf(ulong hash) => ref _segments[hash >> (64 - SegmentBits)];

    private Span<Entry> Resize(ref Segment segment, int length)
    {
        var entries = new Entry[length];
        foreach (var entry in segment.Entries)
            if (!entry.IsFree) Put(entries, entry);
        segment = new Segment(entries) { Count = segment.Count };
        return entries;
    }

    private void Put(Span<Entry> entries, Entry entry)
    {
        var i = HomeOf(HashOf(entry.Token), entries.Length);
        while (!entries[i].IsFree) i = Next(i, entries);
        entries[i] = entry;
    }

    private struct Segment(Entry[] entries)
    {
        public int Count;
        private readonly int _length = entries.Length;

        public readonly Span<Entry> Entries => Expected.Items(entries, _length);
    }

    private readonly record struct Entry(ulong Token, Place Place)
    {
        public bool IsFree => Place.IsNone;
    }
}
