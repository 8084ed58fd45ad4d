namespace Dynamo.Core.Ring;

/// <summary>The sort keys that a query reads, in unsigned byte order, and its direction.</summary>
/// <param name="Lower">Inclusive. Empty: from the first item.</param>
/// <param name="Upper">Exclusive. Null: to the last item.</param>
internal sealed record SortRange(byte[] Lower, byte[]? Upper, bool IsDescending = false)
{
    public static readonly SortRange All = new([], null);

    public bool IsEmpty => Upper is not null && Lower.AsSpan().SequenceCompareTo(Upper) >= 0;

    /// <summary>The order in which the query returns the items of one collection.</summary>
    public Comparison<StorageKey> Order => IsDescending
        ? static (a, b) => b.Encoded.AsSpan().SequenceCompareTo(a.Encoded)
        : static (a, b) => a.Encoded.AsSpan().SequenceCompareTo(b.Encoded);

    internal bool Contains(ReadOnlySpan<byte> sortKey) =>
        sortKey.SequenceCompareTo(Lower) >= 0 && (Upper is null || sortKey.SequenceCompareTo(Upper) < 0);

    public SortRange AtLeast(ReadOnlySpan<byte> bound) =>
        bound.SequenceCompareTo(Lower) > 0 ? this with { Lower = bound.ToArray() } : this;

    public SortRange Above(ReadOnlySpan<byte> bound) => AtLeast([.. bound, 0]);

    public SortRange Below(ReadOnlySpan<byte> bound) =>
        Upper is null || bound.SequenceCompareTo(Upper) < 0 ? this with { Upper = bound.ToArray() } : this;

    public SortRange AtMost(ReadOnlySpan<byte> bound) => Below([.. bound, 0]);

    public SortRange StartingWith(ReadOnlySpan<byte> prefix) => prefix.TrimEnd(byte.MaxValue) is [.. var head, var last]
        ? AtLeast(prefix).Below([.. head, (byte)(last + 1)]) : AtLeast(prefix);

    /// <summary>The part that ends with a sort key in the query's direction.</summary>
    public SortRange UpTo(ReadOnlySpan<byte> sortKey) => IsDescending ? AtLeast(sortKey) : AtMost(sortKey);

    /// <summary>The part that follows a sort key in the query's direction.</summary>
    public SortRange Past(ReadOnlySpan<byte> sortKey) => IsDescending ? Below(sortKey) : Above(sortKey);
}
