using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

internal readonly record struct BatchItem(Batch Batch, GetResult Result)
{
    public static BatchItem Of(DynamoItem item) => new(EventLog.BatchOf(item), item.Result);
}

/// <summary>
/// The last batches of a log, from one descending query. It has each batch that a majority held when the query began,
/// but is no snapshot: it may have a later batch and lack an earlier one.
/// </summary>
/// <param name="Items">In descending order.</param>
/// <param name="From">The query has covered every start from here on.</param>
internal sealed record LastPage(BatchItem[] Items, long From)
{
    /// <param name="items">The query's first page.</param>
    /// <param name="bound">The query's lower bound; null: it has more pages.</param>
    public static LastPage Of(IEnumerable<DynamoItem> items, long? bound)
    {
        BatchItem[] batches = [.. items.Select(BatchItem.Of)];
        return new(batches, bound ?? (batches is [.., var lowest] ? lowest.Batch.First + 1 : long.MaxValue));
    }

    public IEnumerable<BatchItem> Descending(long minStart) => Items.TakeWhile(item => item.Batch.First >= minStart);

    /// <param name="claim">The claim, which was read before the page.</param>
    /// <param name="minStart">The lowest start of a batch that may cover <paramref name="from"/>.</param>
    /// <param name="from">The first sequence number wanted.</param>
    /// <param name="to">At most the log's confirmed end.</param>
    /// <returns>Null: the page may lack a batch of the replay.</returns>
    public Replay? TryReplay(Claim claim, long minStart, long from, long to)
    {
        if (From > minStart) return null;
        var replay = Replay.Of([.. Descending(minStart).Reverse().Select(item => item.Batch)], from, to);
        // The batches before the claim were stored before the query began. Beyond it, a superseded one may fill a hole.
        var isRight = replay.Chosen.TrueForAll(batch => batch.Last <= claim.After || batch.Epoch == claim.Epoch);
        return replay.Next > to && isRight ? replay : null;
    }
}
