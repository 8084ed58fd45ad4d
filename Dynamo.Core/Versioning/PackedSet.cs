using Dynamo.Core.Wire;
using Entry = Dynamo.Core.Versioning.PackedClock.Entry;

namespace Dynamo.Core.Versioning;

/// <summary>
/// An ordinary version set in its binary form (<see cref="VersionCodec"/>): a <see cref="PackedClock"/>, and one sibling, which has a value of 64 KiB at most. Almost all sets are such, and most are only passed on,
/// or stored in the place of what they have seen. That takes no objects for their parts.
/// </summary>
/// <param name="head">All before the value: the clock, the number of siblings, and the sibling's flags, its dot, its stamps and the length of its value.</param>
/// <param name="clockBytes">The length of the clock.</param>
/// <param name="value">It need not follow the head in memory: a new set shares it with its write.</param>
public readonly ref struct PackedSet(ReadOnlySpan<byte> head, int clockBytes, ReadOnlySpan<byte> value)
{
    private const int SiblingCountBytes = 1;
    private const int FlagBytes = 1;

    /// <inheritdoc cref="PackedSet" path="/param[@name='head']"/>
    public ReadOnlySpan<byte> Head { get; } = head;

    public ReadOnlySpan<byte> Value { get; } = value;

    public int Length => Head.Length + Value.Length;

    internal int ClockBytes { get; } = clockBytes;

    internal PackedClock Clock => new(Head[..ClockBytes]);

    internal Dot Dot => new Entry(FromDot).Dot;

    private ReadOnlySpan<byte> FromDot => Head[(ClockBytes + SiblingCountBytes + FlagBytes)..];

    public void CopyTo(Span<byte> to)
    {
        Head.CopyTo(to);
        Value.CopyTo(to[Head.Length..]);
    }

    /// <summary>Reads a set if it is an ordinary one.</summary>
    /// <param name="set">A part of the source.</param>
    /// <returns>False: nothing was read. <see cref="VersionCodec"/> tells what else it is, or what is wrong with it.</returns>
    internal static bool TryRead(scoped ref ByteReader from, out PackedSet set)
    {
        set = default;
        var bytes = from.Rest;
        if (PackedClock.LengthAt(bytes) is not { } clockBytes || bytes[clockBytes..] is not [1, var flags, ..] || VersionCodec.BeforeValue(flags) is not { } beforeValue) return false;
        var at = clockBytes + SiblingCountBytes + FlagBytes;
        var dot = new Entry(bytes[at..]);
        at += dot.Bytes + beforeValue;
        var value = Entry.Count(bytes, ref at);
        if (value is < 0 or > ByteReader.AlwaysCopied || value > bytes.Length - at || !dot.IsValid || !new PackedClock(bytes[..clockBytes]).Covers(in dot)) return false;
        set = new PackedSet(from.InPlace(at), clockBytes, from.InPlace((int)value));
        return true;
    }

    /// <summary>The set of a write that replaces all that was seen.</summary>
    /// <param name="set">Its head is in this thread's scratch.</param>
    /// <returns>False: the set is not an ordinary one.</returns>
    internal static bool TryMake(CausalContext seen, Write write, Dot dot, out PackedSet set)
    {
        set = default;
        if (write.IsTombstone || write.Value.Length > ByteReader.AlwaysCopied) return false;
        var writer = VersionCodec.Scratch();
        if (!seen.IsPacked || !seen.Packed.TryWriteWith(writer, dot))
        {
            var clock = seen.With(dot);
            if (!clock.Cloud.IsEmpty || clock.Vector.Length > PackedClock.MaxEntries) return false;
            VersionCodec.Write(writer, clock);
        }
        var clockBytes = writer.Length;
        VersionCodec.WriteLoneHead(writer, write, dot);
        set = new PackedSet(writer.Written, clockBytes, write.Value.Span);
        return true;
    }

    /// <param name="value">The same as <see cref="Value"/>, in memory that never changes.</param>
    internal Sibling ReadSibling(ReadOnlyMemory<byte> value)
    {
        var reader = ByteReader.OfLent(Head[(ClockBytes + SiblingCountBytes)..]);
        return VersionCodec.ReadSiblingWith(ref reader, value);
    }

    internal void WriteDot(ByteWriter to) => to.Append(FromDot[..new Entry(FromDot).Bytes]);
}
