namespace Dynamo.Core.Wire;

/// <summary>Cuts items into messages of bounded size. An item larger than the bound goes alone.</summary>
internal static class ByteSlices
{
    /// <returns>The end of the slice that begins at <paramref name="start"/>: as many items as fit, and at least one if there is one.</returns>
    public static int End<T>(ReadOnlySpan<T> items, int start, long maxBytes, Func<T, int> sizeOf)
    {
        var (end, room) = (start, new ByteBudget(maxBytes));
        while (end < items.Length && room.TryTake(sizeOf(items[end]))) end++;
        return end;
    }
}
