using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Removes hidden events and retired snapshots once their delay has passed. The queue is in the bucket and every step
/// can be repeated, so each process runs a purger, and finishes what a dead one has left.
/// </summary>
internal sealed class Purger(IRecords records, Snapshots snapshots, TimeSpan delay)
{
    private const int IdsAtOnce = 8;
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    // Later scans skip the tombstones before this due time.
    private long _doneTicks;

    public async Task RunAsync(CancellationToken stop)
    {
        var interval = delay < MaxInterval ? delay : MaxInterval;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await records.PauseAsync(interval * (0.5 + records.Jitter), stop).ConfigureAwait(false);
                await PurgeDueAsync().ConfigureAwait(false);
            }
            catch (DynamoException e) when (e.Code == FailureCodes.Forbidden)
            {
                // This process only reads.
                return;
            }
            catch (Exception e)
            {
                if (!stop.IsCancellationRequested) records.Warn($"the purge of deleted events will be retried: {e.Message}");
            }
        }
    }

    public async Task PurgeDueAsync()
    {
        var now = records.UtcTicks;
        var due = Layout.Range(records.Layout.Purges, _doneTicks, now);
        await foreach (var page in records.PagesAsync(due).ConfigureAwait(false))
        {
            var byId = page.Items.GroupBy(Layout.IdOfPurge);
            await Concurrently.ForEachAsync(byId, IdsAtOnce, PurgeAsync, CancellationToken.None).ConfigureAwait(false);
        }
        // A task may arrive late, or from a process whose clock is behind.
        _doneTicks = now - (10 * MaxInterval.Ticks);
    }

    /// <summary>Removes the batches that hold only hidden events up to a sequence number.</summary>
    public async Task PurgeEventsAsync(EventLog log, long to)
    {
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var (note, context) = await log.GetNoteAsync(head).ConfigureAwait(false);
        var from = Math.Max(head.PurgedTo, head.Claim.Origin) + 1;
        to = Math.Min(to, head.DeletedTo);
        if (from > to) return;
        // After a restore, the hidden events may be all that is left of their snapshot. The next deletion purges them.
        if (!await snapshots.CoversAsync(log.Id, Math.Min(to, note.CoveredIn(head))).ConfigureAwait(false)) return;

        await log.PutNoteAsync(note.Merge(DeletionNote.Empty with { PurgingTo = to }), context).ConfigureAwait(false);
        // The deletion may have failed, and be on a minority.
        await log.MergeHeadAsync(new() { DeletedTo = to }).ConfigureAwait(false);
        await foreach (var (items, _) in log.ScanAsync(head.EarliestStartOf(from), to).ConfigureAwait(false))
            await records.DeleteAsync(items.Where(item => EventLog.BatchOf(item).Last <= to)).ConfigureAwait(false);
        await log.MergeHeadAsync(new() { PurgedTo = to }).ConfigureAwait(false);
    }

    private async Task PurgeAsync(IGrouping<string, DynamoItem> items)
    {
        try
        {
            var task = items.SelectMany(item => StoredValue.DecodeAll(item.Key, item.Result, PurgeTask.Decode))
                .Aggregate((a, b) => a.Merge(b));
            if (task.EventsTo > 0) await PurgeEventsAsync(new(records, items.Key), task.EventsTo).ConfigureAwait(false);
            if (task.Snapshot != default) await snapshots.PurgeAsync(items.Key, task.Snapshot).ConfigureAwait(false);
            await records.DeleteAsync(items).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            // One damaged id must not hold up the others.
            records.Warn($"deleted data of '{items.Key}' stays stored: {e.Message}");
        }
    }
}
