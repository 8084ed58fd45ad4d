using System.Buffers.Binary;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Store;

/// <summary>All names of a collection in an interval of sort keys.</summary>
/// <param name="Lower">Inclusive.</param>
/// <param name="Upper">Exclusive. Null: the run reaches the end of the collection.</param>
/// <param name="Names">In ascending order: the length of a sort key, the sort key, and the item's token.</param>
internal sealed record NameRun(byte[] Lower, byte[]? Upper, byte[] Names)
{
    // A run is searched from its start, and copied by each change.
    private const int MaxBytes = 1024;
    private const int LengthBytes = sizeof(ushort);
    private const int MinNameBytes = LengthBytes + 1 + sizeof(ulong);
    private const int ObjectBytes = 136;

    public int Bytes => ObjectBytes + Lower.Length + (Upper?.Length ?? 0) + Names.Length;

    /// <param name="items">In ascending order.</param>
    public static NameRun Of(byte[] lower, byte[]? upper, IEnumerable<StorageKey> items)
    {
        var names = new ByteWriter();
        Span<byte> length = stackalloc byte[LengthBytes];
        foreach (var item in items)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(length, checked((ushort)item.SortKey.Length));
            names.Append(length);
            names.Append(item.SortKey);
            names.Fixed64(item.Token.Value);
        }
        return new(lower, upper, names.ToArray());
    }

    /// <summary>Compares two bounds, of which null is the highest.</summary>
    public static int Compare(byte[]? one, byte[]? other)
    {
        if (one is null) return other is null ? 0 : 1;
        return other is null ? -1 : one.AsSpan().SequenceCompareTo(other);
    }

    /// <summary>Adds the names within a range to a page, in the range's direction, until the page is full.</summary>
    /// <param name="collection">See <see cref="StorageKey.Collection"/>.</param>
    public void Read(ReadOnlySpan<byte> collection, SortRange range, List<StorageKey> page, int max)
    {
        var start = OffsetOf(range.Lower, from: 0);
        var end = OffsetOf(range.Upper, from: start);
        Span<int> offsets = stackalloc int[(MaxBytes / MinNameBytes) + 1];
        var count = 0;
        for (var at = start; at < end; at = After(at)) offsets[count++] = at;
        if (range.IsDescending) offsets[..count].Reverse();
        foreach (var at in offsets[..Math.Min(count, max - page.Count)])
        {
            var token = BinaryPrimitives.ReadUInt64LittleEndian(Names.AsSpan(After(at) - sizeof(ulong)));
            page.Add(new StorageKey([.. collection, .. SortKeyAt(at)], new Token(token)));
        }
    }

    /// <summary>This run, extended by the part of another one that lies below it. The two must touch or overlap.</summary>
    public NameRun ExtendedDown(NameRun other) => Compare(other.Lower, Lower) >= 0
        ? this
        : new(other.Lower, Upper, [.. other.Names.AsSpan(..other.OffsetOf(Lower, from: 0)), .. Names]);

    /// <summary>This run, extended by the part of another one that lies above it. The two must touch or overlap.</summary>
    public NameRun ExtendedUp(NameRun other) => Compare(other.Upper, Upper) <= 0
        ? this
        : new(Lower, other.Upper, [.. Names, .. other.Names.AsSpan(other.OffsetOf(Upper, from: 0)..)]);

    /// <summary>Cuts the run into parts that are short enough to be read.</summary>
    public List<NameRun> Split()
    {
        if (Names.Length <= MaxBytes) return [this];
        List<NameRun> parts = [];
        var (lower, start) = (Lower, 0);
        for (var at = 0; at < Names.Length; at = After(at))
        {
            if (at - start < MaxBytes / 2) continue;
            var upper = SortKeyAt(at).ToArray();
            parts.Add(new(lower, upper, Names[start..at]));
            (lower, start) = (upper, at);
        }
        parts.Add(new(lower, Upper, Names[start..]));
        return parts;
    }

    // The first name that is not below the bound.
    private int OffsetOf(byte[]? bound, int from)
    {
        if (bound is null) return Names.Length;
        var at = from;
        while (at < Names.Length && SortKeyAt(at).SequenceCompareTo(bound) < 0) at = After(at);
        return at;
    }

    private int LengthAt(int at) => BinaryPrimitives.ReadUInt16LittleEndian(Names.AsSpan(at));

    private ReadOnlySpan<byte> SortKeyAt(int at) => Names.AsSpan(at + LengthBytes, LengthAt(at));

    private int After(int at) => at + LengthBytes + LengthAt(at) + sizeof(ulong);
}
