using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>The end of a log under one claim, as one read has found it.</summary>
internal sealed class Tail
{
    private readonly EventLog _log;

    // The batches that may be on a minority of replicas, because the coordinator has not settled them.
    private readonly List<(Batch Batch, DynamoContext Context)> _unsure = [];

    private Tail(EventLog log, long highest) => (_log, Highest) = (log, highest);

    public long Highest { get; private set; }

    /// <summary>Batches that replaced writers have left beyond the end.</summary>
    public List<Batch> Superseded { get; } = [];

    /// <summary>A batch of a later epoch, which proves the claim to be outdated.</summary>
    public Batch? Newer { get; private set; }

    /// <summary>No batch was seen beyond the end, except superseded ones.</summary>
    public bool IsWhole { get; private set; } = true;

    /// <param name="log">The log.</param>
    /// <param name="head">Holds the claim.</param>
    /// <param name="page">Saves the queries that it covers.</param>
    /// <param name="minStart">If no batch starts here or later, the end that is found may be too low.</param>
    public static async Task<Tail> FindAsync(EventLog log, Head head, LastPage? page, long minStart = 1)
    {
        var tail = new Tail(log, Math.Max(head.Claim.After, head.Floor));
        var from = Math.Max(minStart, head.TailStart);
        if (page is not null)
        {
            if (await tail.TryFollowAsync(head, page.Descending(from), page).ConfigureAwait(false)) return tail;
            if (page.From <= from) return tail;
            tail.Superseded.Clear();
        }
        await foreach (var (items, _) in log.ScanAsync(from, head.LastStart, descending: true).ConfigureAwait(false))
            if (await tail.TryFollowAsync(head, items.Select(BatchItem.Of), null).ConfigureAwait(false)) break;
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

    private async Task<bool> TryFollowAsync(Head head, IEnumerable<BatchItem> descending, LastPage? page)
    {
        foreach (var item in descending)
        {
            if (item.Batch.Epoch < head.Claim.Epoch)
            {
                Superseded.Add(item.Batch with { Events = default });
                continue;
            }
            if (item.Batch.Epoch > head.Claim.Epoch) Newer = item.Batch;
            else await FollowAsync(item, page).ConfigureAwait(false);
            IsWhole = Newer is null && Highest >= item.Batch.Last;
            return true;
        }
        return false;
    }

    // A writer sends the batches of one call at once, so those of its last call may have holes. The log ends at the first.
    private async Task FollowAsync(BatchItem lastItem, LastPage? page)
    {
        var last = lastItem.Batch;
        var from = last.Stored + 1;
        Highest = Math.Max(Highest, last.Stored);
        if (page?.From <= from)
        {
            foreach (var item in page.Descending(from).Reverse()) Extend(item);
            return;
        }
        await foreach (var (items, _) in _log.ScanAsync(from, last.First - 1).ConfigureAwait(false))
            foreach (var item in items) Extend(BatchItem.Of(item));
        Extend(lastItem);

        void Extend(BatchItem item)
        {
            if (item.Batch.Epoch != last.Epoch || !item.Batch.Covers(Highest + 1)) return;
            if (!item.Result.IsSettled) _unsure.Add((item.Batch, item.Result.Context));
            Highest = item.Batch.Last;
        }
    }
}
