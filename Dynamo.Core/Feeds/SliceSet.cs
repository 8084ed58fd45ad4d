using System.Numerics;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Feeds;

/// <summary>Some of the 64 equal token ranges of a feed. They do not depend on the ring, and a cursor is valid for any of them.</summary>
/// <param name="Bits">One for each slice, with the lowest tokens in bit 0.</param>
internal readonly record struct SliceSet(ulong Bits)
{
    public const int Total = 64;

    public static SliceSet All => new(ulong.MaxValue);

    public bool IsEmpty => Bits == 0;

    public int Count => BitOperations.PopCount(Bits);

    public static SliceSet Of(int slice) => new(1UL << slice);

    public bool Contains(Token token) => Includes(Of(token.PartitionOf(Total)));

    public bool Includes(SliceSet other) => (other.Bits & ~Bits) == 0;

    public SliceSet Union(SliceSet other) => new(Bits | other.Bits);
}
