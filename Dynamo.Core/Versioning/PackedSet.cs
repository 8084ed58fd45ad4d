using Dynamo.Core.Wire;
using Entry = Dynamo.Core.Versioning.PackedClock.Entry;

namespace Dynamo.Core.Versioning;

/// <summary>
/// An ordinary version set in its binary form (<see cref="VersionCodec"/>): a <see cref="PackedClock"/>, and one sibling, which has a value. Almost all sets are such, and most are only passed on,
/// or stored in the place of what they have seen. That takes no objects for their parts.
/// </summary>
/// <param name="Form">The clock, the number of siblings, and the sibling: its flags, its dot, the rest.</param>
/// <param name="ClockBytes">The length of the clock.</param>
/// <param name="ValueBytes">The length of the value.</param>
internal readonly record struct PackedSet(byte[] Form, int ClockBytes, int ValueBytes)
{
    private const int MaxCopiedValueBytes = 2048;
    private const int SiblingCountBytes = 1;
    private const int FlagBytes = 1;

    public PackedClock Clock => new(Form.AsSpan(0, ClockBytes));

    public Dot Dot => new Entry(FromDot).Dot;

    private ReadOnlySpan<byte> FromDot => Form.AsSpan(ClockBytes + SiblingCountBytes + FlagBytes);

    /// <summary>Reads a set if it is an ordinary one.</summary>
    /// <returns>Null: nothing was read. <see cref="VersionCodec"/> tells what else it is, or what is wrong with it.</returns>
    public static PackedSet? TryRead(ref ByteReader from)
    {
        var bytes = from.Rest;
        if (PackedClock.LengthAt(bytes) is not { } clockBytes || bytes[clockBytes..] is not [1, var flags, ..] || VersionCodec.BeforeValue(flags) is not { } beforeValue) return null;
        var at = clockBytes + SiblingCountBytes + FlagBytes;
        var dot = new Entry(bytes[at..]);
        at += dot.Bytes + beforeValue;
        var value = Entry.Count(bytes, ref at);
        if (value is < 0 or > ByteReader.AlwaysCopied || value > bytes.Length - at || !dot.IsValid || !new PackedClock(bytes[..clockBytes]).Covers(in dot)) return null;
        return new PackedSet(from.Copy(at + (int)value), clockBytes, (int)value);
    }

    /// <summary>The set of a write that replaces all that was seen.</summary>
    /// <returns>Null: the set is not an ordinary one, or its value is so long that copying it once more costs more than it saves.</returns>
    public static PackedSet? TryMake(CausalContext seen, Write write, Dot dot)
    {
        if (write.IsTombstone || write.Value.Length > MaxCopiedValueBytes) return null;
        var writer = VersionCodec.Scratch();
        if (!seen.IsPacked || !seen.Packed.TryWriteWith(writer, dot))
        {
            var clock = seen.With(dot);
            if (!clock.Cloud.IsEmpty || clock.Vector.Length > PackedClock.MaxEntries) return null;
            VersionCodec.Write(writer, clock);
        }
        var clockBytes = writer.Length;
        VersionCodec.WriteLone(writer, write, dot);
        return new PackedSet(writer.ToArray(), clockBytes, write.Value.Length);
    }

    /// <summary>It is a part of the form.</summary>
    public CausalContext ReadClock() => new(Form.AsMemory(0, ClockBytes));

    /// <summary>Its value is a part of the form.</summary>
    public Sibling ReadSibling()
    {
        var reader = new ByteReader(Form.AsMemory(ClockBytes + SiblingCountBytes));
        return VersionCodec.ReadSibling(ref reader, isInPlace: true);
    }

    public void WriteDot(ByteWriter to) => to.Append(FromDot[..new Entry(FromDot).Bytes]);

    /// <summary>True when this set has seen all that is held, and is new there, as with almost every write that comes to a replica: it takes the whole place.</summary>
    /// <param name="held">A valid set of any kind, in its binary form.</param>
    public bool Replaces(ReadOnlySpan<byte> held) => Clock.LengthOfCovered(held, unseen: Dot) is not null;

    /// <summary>For a writer who has seen all that is held: the write that made the only sibling.</summary>
    /// <param name="held">A valid set of any kind, in its binary form.</param>
    /// <returns>Null: the writer has not seen all, or has no ordinary context, or there is more than one sibling.</returns>
    public static (ulong WriteId, long TimestampMs)? LastSeenBy(CausalContext context, ReadOnlySpan<byte> held)
    {
        if (!context.IsPacked || context.Packed.LengthOfCovered(held) is not { } clockBytes || held[clockBytes] != 1) return null;
        var sibling = ByteReader.OfLent(held[(clockBytes + SiblingCountBytes)..]);
        return VersionCodec.ReadStamps(ref sibling);
    }
}
