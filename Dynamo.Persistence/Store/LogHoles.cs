using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Finds the batches that the store has lost.</summary>
internal static class LogHoles
{
    /// <summary>The ranges at which a replay would fail, in ascending order.</summary>
    /// <param name="log">The log.</param>
    /// <param name="head">A head that was read when the end was confirmed, or later.</param>
    /// <param name="range">Ends at most at the confirmed end.</param>
    /// <param name="visit">Gets each item that the scan reads.</param>
    public static async IAsyncEnumerable<NumberRange> HolesAsync(
        this EventLog log, Head head, NumberRange range, Action<BatchItem>? visit = null)
    {
        var (next, to) = range;
        if (next > to) yield break;
        List<Batch> batches = [];
        await foreach (var (items, isLast) in log.ScanAsync(head.EarliestStartOf(next), to).ConfigureAwait(false))
        {
            foreach (var item in items.Select(BatchItem.Of))
            {
                visit?.Invoke(item);
                batches.Add(item.Batch with { Events = default });
            }
            var complete = isLast ? to : batches is [.., var last] ? last.First - 1 : 0;
            while (next <= complete)
            {
                var replay = Replay.Of(batches, next, complete);
                batches = replay.Undecided;
                next = replay.Next;
                if (next > complete) break;
                var hole = new NumberRange(next, batches is [var following, ..] ? following.First - 1 : to);
                yield return hole;
                next = hole.Last + 1;
            }
        }
    }
}
