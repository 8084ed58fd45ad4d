using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>
/// An ordinary context in its binary form (<see cref="VersionCodec"/>): it has a few entries and no gaps. Almost all contexts are such, and a put only compares its own and adds a dot. That
/// takes no objects for the entries.
/// </summary>
/// <param name="form">The number of entries, the entries in the order of their tenures, and a zero for no runs.</param>
internal readonly ref struct PackedClock(ReadOnlySpan<byte> form)
{
    /// <summary>A clock has about as many as the key has replicas.</summary>
    public const int MaxEntries = 16;

    public ReadOnlySpan<byte> Form { get; } = form;

    public int Count => Form[0];

    private ReadOnlySpan<byte> Entries => Form[1..^1];

    /// <param name="bytes">Not trusted.</param>
    /// <returns>The length of the ordinary context that the bytes begin with; null: they begin with something else.</returns>
    public static int? LengthAt(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty || bytes[0] is 0 or > MaxEntries) return null;
        var at = 1;
        var before = default(Entry);
        for (var left = bytes[0]; left > 0; left--)
        {
            var entry = new Entry(bytes[at..]);
            if (!entry.IsValid || !before.IsBefore(in entry)) return null;
            (at, before) = (at + entry.Bytes, entry);
        }
        return at < bytes.Length && bytes[at] == 0 ? at + 1 : null;
    }

    /// <inheritdoc cref="CausalContext.CountOf"/>
    public long CountOf(Tenure tenure)
    {
        for (var entries = Entries; !entries.IsEmpty;)
        {
            var entry = new Entry(entries);
            if (entry.Dot.Tenure == tenure) return entry.Dot.Count;
            entries = entries[entry.Bytes..];
        }
        return 0;
    }

    public bool Covers(in Entry dot)
    {
        var entries = Entries;
        return TrySkipCovering(ref entries, in dot);
    }

    /// <param name="other">Begins with a valid context of any kind.</param>
    /// <returns>The length of the other context; null: this one does not cover it, or it has gaps.</returns>
    public int? LengthOfCovered(ReadOnlySpan<byte> other)
    {
        if (other.StartsWith(Form)) return Form.Length;
        if (other[0] > MaxEntries) return null;
        var at = 1;
        // Both are sorted, so one pass over each compares them.
        var own = Entries;
        for (var left = other[0]; left > 0; left--)
        {
            var known = new Entry(other[at..]);
            if (!TrySkipCovering(ref own, in known)) return null;
            at += known.Bytes;
        }
        return other[at] == 0 ? at + 1 : null;
    }

    /// <summary>Writes the context with one more dot, if that is the next one of a tenure that is here.</summary>
    /// <returns>False: nothing was written.</returns>
    public bool TryWriteWith(ByteWriter to, Dot dot)
    {
        for (var at = 1; at < Form.Length - 1;)
        {
            var entry = new Entry(Form[at..]);
            if (entry.Dot == dot with { Count = dot.Count - 1 })
            {
                to.Append(Form[..at]);
                VersionCodec.Write(to, dot);
                to.Append(Form[(at + entry.Bytes)..]);
                return true;
            }
            at += entry.Bytes;
        }
        return false;
    }

    // Skips the entries of a clock up to and including the one that covers the dot.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TrySkipCovering(ref ReadOnlySpan<byte> entries, in Entry dot)
    {
        while (!entries.IsEmpty)
        {
            var entry = new Entry(entries);
            entries = entries[entry.Bytes..];
            if (entry.Covers(dot.Dot)) return true;
        }
        return false;
    }

    /// <summary>An entry of a clock, or a dot, at the beginning of some bytes.</summary>
    public readonly struct Entry
    {
        // Enough for any long that is not negative.
        private const int MaxVarintBytes = 9;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public Entry(ReadOnlySpan<byte> from)
        {
            BinaryPrimitives.TryReadUInt64LittleEndian(from, out var store);
            var at = sizeof(ulong);
            Dot = new Dot(new Tenure(new StoreId(store), Count(from, ref at)), Count(from, ref at));
            Bytes = at;
        }

        public Dot Dot { get; }

        public int Bytes { get; }

        public bool IsValid => Dot.Tenure.Start >= 0 && Dot.Count > 0;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool Covers(Dot dot) => Dot.Tenure.Store.Value == dot.Tenure.Store.Value && Dot.Tenure.Start == dot.Tenure.Start && dot.Count <= Dot.Count;

        /// <summary>By tenure. The default value is before all others.</summary>
        public bool IsBefore(in Entry other) => Bytes == 0 || Dot.Tenure.CompareTo(other.Dot.Tenure) < 0;

        /// <returns>Negative: the bytes are no count, or more than it needs.</returns>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static long Count(ReadOnlySpan<byte> from, ref int at)
        {
            if ((uint)at >= (uint)from.Length) return -1;
            long value = from[at++];
            if (value < 0x80) return value;
            value &= 0x7f;
            for (var shift = 7; shift < 7 * MaxVarintBytes && (uint)at < (uint)from.Length; shift += 7)
            {
                var next = from[at++];
                value |= (long)(next & 0x7f) << shift;
                if (next < 0x80) return next == 0 ? -1 : value;
            }
            return -1;
        }
    }
}
