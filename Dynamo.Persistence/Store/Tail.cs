using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>The end of a log under one claim, as one read has found it.</summary>
internal sealed class Tail
{
    private readonly EventLog _log;

    // The batches that may be on a minority of replicas.
    private readonly List<(Batch Batch, DynamoContext Context)> _unsure = [];

    private Tail(EventLog log, long highest) => (_log, Highest) = (log, highest);

    public long Highest { get; private set; }

    /// <summary>Batches that replaced writers have left beyond the end.</summary>
    public List<Batch> Superseded { get; } = [];

    /// <summary>A batch of a later epoch, which proves the claim to be outdated.</summary>
    public Batch? Newer { get; private set; }

    public static async Task<Tail> FindAsync(EventLog log, Head head)
    {
        var tail = new Tail(log, Math.Max(head.Claim.After, head.Floor));
        var from = Math.Max(head.Claim.After + 1, head.EarliestStartOf(head.Floor + 1));
        var to = ((head.LastSegment + 1) * Layout.SegmentLength) - 1;
        await foreach (var (items, _) in log.ScanAsync(from, to, descending: true).ConfigureAwait(false))
        {
            foreach (var item in items)
            {
                var batch = EventLog.BatchOf(item);
                if (batch.Epoch < head.Claim.Epoch)
                {
                    tail.Superseded.Add(batch with { Events = default });
                    continue;
                }
                if (batch.Epoch > head.Claim.Epoch) tail.Newer = batch;
                else await tail.FollowAsync(batch, item).ConfigureAwait(false);
                return tail;
            }
        }
        return tail;
    }

    /// <summary>Makes every later read find this end, or a later one.</summary>
    /// <returns>False: concurrent readers have filled a record with copies, which the next attempt replaces.</returns>
    public async Task<bool> TryWriteBackAsync()
    {
        try
        {
            await Task.WhenAll(_unsure.Select(read => _log.PutAsync(read.Batch, read.Context))).ConfigureAwait(false);
            return true;
        }
        catch (DynamoException e) when (e.Code == FailureCodes.RecordTooLarge)
        {
            return false;
        }
    }

    // A writer sends a window of batches at once, so the last window may have holes. The log ends at the first.
    private async Task FollowAsync(Batch last, DynamoItem lastItem)
    {
        Highest = Math.Max(Highest, last.Stored);
        await foreach (var (items, _) in _log.ScanAsync(last.Stored + 1, last.First - 1).ConfigureAwait(false))
            foreach (var item in items) Extend(EventLog.BatchOf(item), item);
        Extend(last, lastItem);

        void Extend(Batch batch, DynamoItem item)
        {
            if (batch.Epoch != last.Epoch || !batch.Covers(Highest + 1)) return;
            _unsure.Add((batch, item.Result.Context));
            Highest = batch.Last;
        }
    }
}
