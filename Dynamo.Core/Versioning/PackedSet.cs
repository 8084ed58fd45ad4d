using System.Buffers.Binary;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>
/// An ordinary version set in its binary form (<see cref="VersionCodec"/>): a clock without gaps, and one sibling, which has a value. Almost all sets are such, and most are only passed on,
/// or stored in the place of what they have seen. That takes no objects for their parts.
/// </summary>
/// <param name="Form">The clock, the number of siblings, and the sibling: its flags, its dot, the rest.</param>
/// <param name="ClockBytes">The length of the clock.</param>
/// <param name="ValueBytes">The length of the value.</param>
internal readonly record struct PackedSet(byte[] Form, int ClockBytes, int ValueBytes)
{
    // A clock has about as many as the key has replicas.
    private const int MaxEntries = 16;
    private const int MaxCopiedValueBytes = 2048;
    private const int SiblingCountBytes = 1;
    private const int FlagBytes = 1;

    public ReadOnlySpan<byte> Clock => Form.AsSpan(0, ClockBytes);

    /// <summary>The number of the clock's entries.</summary>
    public int Entries => Form[0];

    public Dot Dot => new Entry(FromDot).ToDot();

    private ReadOnlySpan<byte> FromDot => Form.AsSpan(ClockBytes + SiblingCountBytes + FlagBytes);

    /// <summary>Reads a set if it is an ordinary one.</summary>
    /// <returns>Null: nothing was read. <see cref="VersionCodec"/> tells what else it is, or what is wrong with it.</returns>
    public static PackedSet? TryRead(ref ByteReader from)
    {
        var bytes = from.Rest;
        if (bytes.IsEmpty || bytes[0] is 0 or > MaxEntries) return null;
        var at = 1;
        var before = default(Entry);
        for (var left = bytes[0]; left > 0; left--)
        {
            var entry = new Entry(bytes[at..]);
            if (!entry.IsValid || !before.IsBefore(in entry)) return null;
            (at, before) = (at + entry.Bytes, entry);
        }
        // No runs, and one sibling.
        if (!bytes[at..].StartsWith<byte>([0, 1])) return null;
        var entries = bytes[1..at];
        var clockBytes = at + 1;
        at = clockBytes + SiblingCountBytes;
        if (at == bytes.Length || VersionCodec.BeforeValue(bytes[at++]) is not { } beforeValue) return null;
        var dot = new Entry(bytes[at..]);
        at += dot.Bytes + beforeValue;
        var value = Entry.Varint(bytes, ref at);
        if (value > ByteReader.AlwaysCopied || (int)value > bytes.Length - at || !TrySkipCovering(ref entries, in dot)) return null;
        return new PackedSet(from.Copy(at + (int)value), clockBytes, (int)value);
    }

    /// <summary>The set of a write that has replaced all that its clock has seen.</summary>
    /// <returns>Null: the set is not an ordinary one, or its value is so long that copying it once more costs more than it saves.</returns>
    public static PackedSet? TryMake(CausalContext clock, Write write, Dot dot)
    {
        if (write.IsTombstone || write.Value.Length > MaxCopiedValueBytes || !clock.Cloud.IsEmpty || clock.Vector.Length > MaxEntries) return null;
        var writer = VersionCodec.Scratch();
        VersionCodec.Write(writer, clock);
        var clockBytes = writer.Length;
        VersionCodec.WriteLone(writer, write, dot);
        return new PackedSet(writer.ToArray(), clockBytes, write.Value.Length);
    }

    public CausalContext ReadClock()
    {
        var reader = new ByteReader(Form);
        return VersionCodec.ReadContext(ref reader);
    }

    /// <summary>Its value is a part of the form.</summary>
    public Sibling ReadSibling()
    {
        var reader = new ByteReader(Form.AsMemory(ClockBytes + SiblingCountBytes));
        return VersionCodec.ReadSibling(ref reader, isInPlace: true);
    }

    public void WriteDot(ByteWriter to) => to.Append(FromDot[..new Entry(FromDot).Bytes]);

    /// <summary>True when this set has seen all that is held, and is new there, as with almost every write that comes to a replica: it takes the whole place.</summary>
    /// <param name="held">A valid set of any kind, in its binary form.</param>
    public bool Replaces(ReadOnlySpan<byte> held)
    {
        if (held[0] > MaxEntries) return false;
        var dot = new Entry(FromDot);
        var at = 1;
        // Both clocks are sorted, so one pass over each compares them.
        var own = Clock[1..^1];
        for (var left = held[0]; left > 0; left--)
        {
            var known = new Entry(held[at..]);
            if (known.Covers(in dot) || !TrySkipCovering(ref own, in known)) return false;
            at += known.Bytes;
        }
        // What is held without its predecessors.
        return held[at] == 0;
    }

    /// <summary>For a writer who has seen all that is held: the write that made the only sibling.</summary>
    /// <param name="held">A valid set of any kind, in its binary form.</param>
    /// <returns>Null: the writer has not seen all, or there is more than one sibling.</returns>
    public static (ulong WriteId, long TimestampMs)? LastSeenBy(CausalContext context, ReadOnlySpan<byte> held)
    {
        if (held[0] > MaxEntries) return null;
        var at = 1;
        for (var left = held[0]; left > 0; left--)
        {
            var known = new Entry(held[at..]);
            // All dots up to the last: a context may have gaps.
            var last = known.ToDot();
            if (context.CountOf(last.Tenure) < last.Count) return null;
            at += known.Bytes;
        }
        if (!held[at..].StartsWith<byte>([0, 1])) return null;
        var sibling = ByteReader.OfLent(held[(at + 1 + SiblingCountBytes)..]);
        return VersionCodec.ReadStamps(ref sibling);
    }

    // Skips the entries of a clock up to and including the one that covers the dot.
    private static bool TrySkipCovering(ref ReadOnlySpan<byte> entries, in Entry dot)
    {
        while (!entries.IsEmpty)
        {
            var entry = new Entry(entries);
            entries = entries[entry.Bytes..];
            if (entry.Covers(in dot)) return true;
        }
        return false;
    }

    /// <summary>An entry of a clock, or a dot, at the beginning of some bytes.</summary>
    private readonly struct Entry
    {
        private const int MaxVarintBytes = 10;
        private readonly ulong _store;
        private readonly ulong _start;
        private readonly ulong _count;

        public Entry(ReadOnlySpan<byte> from)
        {
            BinaryPrimitives.TryReadUInt64LittleEndian(from, out _store);
            var at = sizeof(ulong);
            _start = Varint(from, ref at);
            _count = Varint(from, ref at);
            Bytes = at;
        }

        public int Bytes { get; }

        public bool IsValid => _start <= long.MaxValue && _count is > 0 and <= long.MaxValue;

        public bool Covers(in Entry dot) => _store == dot._store && _start == dot._start && dot._count <= _count;

        /// <summary>By tenure. The default value is before all others.</summary>
        public bool IsBefore(in Entry other) => _store < other._store || (_store == other._store && _start < other._start) || Bytes == 0;

        public Dot ToDot() => new(new Tenure(new StoreId(_store), (long)_start), (long)_count);

        /// <returns><see cref="ulong.MaxValue"/>, which is no count: the number is longer than it need be, or than what is left.</returns>
        public static ulong Varint(ReadOnlySpan<byte> from, ref int at)
        {
            if ((uint)at >= (uint)from.Length) return ulong.MaxValue;
            ulong value = from[at++];
            if (value < 0x80) return value;
            value &= 0x7f;
            for (var shift = 7; shift < 7 * MaxVarintBytes && (uint)at < (uint)from.Length; shift += 7)
            {
                var next = from[at++];
                value |= (ulong)(next & 0x7f) << shift;
                if (next < 0x80) return next == 0 ? ulong.MaxValue : value;
            }
            return ulong.MaxValue;
        }
    }
}
