using System.Runtime.InteropServices;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Memory;

/// <summary>What stands before a record in its block.</summary>
/// <param name="Length">Bytes of the content that follows.</param>
/// <param name="Room">Bytes from here to the next slot.</param>
internal readonly record struct Slot(ulong Token, ulong Digest, int Length, int Room)
{
    public const int Bytes = 24;
}

/// <summary>
/// The memory of some hundred records. The garbage collector sees one object, which it neither moves nor searches for references: its pauses depend neither on
/// the number of records, nor on how many are written.
/// </summary>
internal sealed class Block
{
    public const int Size = 256 << 10;

    // What the processor reads at once.
    private const int Line = 64;

    // All of a record with a value of 100 bytes, wherever it begins.
    private const int LinesExpected = 5;

    // A record should stay where it is when it grows: by a byte of a count now and then, and by an entry of its clock when another of its owners first coordinates a put.
    private const int Spare = 24;
    private const int Step = 8;
    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(Size);
    private int _used;
    private int _live;
    private bool _isFrozen;

    public bool IsSparse => _live < Size / 2;

    /// <summary>The places of all slots, those freed since included.</summary>
    public IEnumerable<int> Places
    {
        get
        {
            for (var at = 0; at < _used; at += SlotAt(at).Room) yield return at;
        }
    }

    private Span<byte> Bytes => Expected.Items(_bytes, Size);

    public Slot SlotAt(int at) => MemoryMarshal.Read<Slot>(Bytes[at..]);

    /// <inheritdoc cref="PlaceTable.Expect"/>
    public void Expect(int at)
    {
        var bytes = Bytes;
        for (var line = 0; line < LinesExpected; line++) Expected.Touch(in bytes[Math.Min(at + (line * Line), Size - 1)]);
    }

    /// <summary>A longer record is about to be overwritten: what <see cref="Expect"/> has left out comes while its beginning is compared.</summary>
    public void ExpectRest(int at)
    {
        var bytes = Bytes.Slice(at, Slot.Bytes + SlotAt(at).Length);
        for (var next = LinesExpected * Line; next < bytes.Length; next += Line) Expected.Touch(in bytes[next]);
    }

    public ReadOnlyMemory<byte> ContentAt(int at) => _bytes.AsMemory(at + Slot.Bytes, SlotAt(at).Length);

    /// <summary>As <see cref="ContentAt"/>, and faster to read.</summary>
    public ReadOnlySpan<byte> SpanAt(int at) => Bytes.Slice(at + Slot.Bytes, SlotAt(at).Length);

    /// <returns>The new slot's place; null: there is no room left.</returns>
    public int? TryAdd(ulong token, ulong digest, ReadOnlySpan<byte> content)
    {
        var room = RoomFor(content.Length);
        if (_isFrozen || _used + room > Size) return null;
        var at = _used;
        content.CopyTo(Begin(at, new Slot(token, digest, content.Length, room)));
        _used += room;
        _live += room;
        return at;
    }

    /// <param name="kept">So many bytes of the content stay, and the other two parts follow them.</param>
    /// <returns>False: the new content has no room in this slot, or would leave half of it empty.</returns>
    public bool TryReplace(int at, ulong digest, int kept, ReadOnlySpan<byte> next, ReadOnlySpan<byte> last = default)
    {
        var (slot, length) = (SlotAt(at), kept + next.Length + last.Length);
        if (_isFrozen || Slot.Bytes + length > slot.Room || RoomFor(length) < slot.Room / 2) return false;
        var content = Begin(at, slot with { Digest = digest, Length = length });
        next.CopyTo(content[kept..]);
        last.CopyTo(content[^last.Length..]);
        return true;
    }

    public void Free(int at) => _live -= SlotAt(at).Room;

    /// <summary>Nothing that was written here changes any more, so that a snapshot can read it at any time.</summary>
    public void Freeze() => _isFrozen = true;

    private static int RoomFor(int contentBytes) => (Slot.Bytes + contentBytes + Spare + Step - 1) / Step * Step;

    // Returns the place of the slot's content.
    private Span<byte> Begin(int at, Slot slot)
    {
        MemoryMarshal.Write(Bytes[at..], slot);
        return Bytes.Slice(at + Slot.Bytes, slot.Length);
    }
}
