namespace Dynamo.Core.Planning;

/// <summary>A gossiped counter with the ring's epoch in its high bits, so that a count for a later ring wins.</summary>
internal static class EpochCount
{
    private const int CountBits = 20;

    public static long First(long epoch) => epoch << CountBits;

    public static long EpochOf(long count) => count >> CountBits;
}
