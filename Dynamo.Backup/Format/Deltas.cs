using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>Makes and applies deltas. All streams are in the order of the store, so one record of each is in memory.</summary>
internal static class Deltas
{
    /// <summary>The records that differ, and a removal for each key that is gone.</summary>
    /// <exception cref="MalformedBytesException">A stream is damaged or out of order.</exception>
    public static async IAsyncEnumerable<PartRecord> Between(
        IAsyncEnumerable<PartRecord> before, IAsyncEnumerable<PartRecord> after)
    {
        await foreach (var records in ByKeyAsync([before, after]))
        {
            if (records[1] is not { } now) yield return PartRecord.RemovalOf(records[0]!.Value.Key);
            else if (records[0] is not { } old || !old.Content.Span.SequenceEqual(now.Content.Span)) yield return now;
        }
    }

    /// <summary>A later layer replaces a key's record whole. A merge would bring back values whose tombstones are reaped.</summary>
    /// <param name="layers">The base first.</param>
    /// <inheritdoc cref="Between" path="/exception"/>
    public static IAsyncEnumerable<PartRecord> Apply(IReadOnlyList<IAsyncEnumerable<PartRecord>> layers) =>
        Fold(layers).Where(record => !record.IsRemoval);

    /// <summary>The one delta that has the effect of several.</summary>
    /// <inheritdoc cref="Apply" path="/*[not(self::summary)]"/>
    public static async IAsyncEnumerable<PartRecord> Fold(IReadOnlyList<IAsyncEnumerable<PartRecord>> layers)
    {
        await foreach (var records in ByKeyAsync(layers)) yield return Array.FindLast(records, record => record is not null)!.Value;
    }

    private static IAsyncEnumerable<PartRecord?[]> ByKeyAsync(IReadOnlyList<IAsyncEnumerable<PartRecord>> streams) =>
        SortedStreams.ByKeyAsync(streams, record => record.Key);
}
