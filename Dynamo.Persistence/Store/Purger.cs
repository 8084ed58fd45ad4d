using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Removes hidden events and retired snapshots once their delay has passed. The queue is in the bucket and every step
/// can be repeated, so each process runs a purger, and finishes what a dead one has left. In a journal with an order,
/// events move to a second queue, where they wait for their offsets and then for the delay again.
/// </summary>
internal sealed class Purger(IRecords records, Snapshots snapshots, TimeSpan delay, IPurgeGate gate)
{
    private const int IdsAtOnce = 8;
    private const long NoneWaits = long.MaxValue;
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    // A task may arrive late, or from a process whose clock is behind.
    private static readonly TimeSpan MaxLateness = 10 * MaxInterval;

    private readonly TimeSpan _interval = delay < MaxInterval ? delay : MaxInterval;

    // Later scans skip the tombstones before these due times.
    private long _doneTicks;
    private long _heldDoneTicks;

    // The first of the consecutive passes that have left a held purge.
    private long _blockedSinceTicks = NoneWaits;

    // The due time of the oldest held purge that the last pass has left, but no earlier than that first pass.
    private long _waitingTicks = NoneWaits;
    private bool _hasWarned;

    /// <summary>How long this process has seen the oldest purge wait for the sequencer; null: none waits.</summary>
    public TimeSpan? Waited
    {
        get
        {
            var since = Volatile.Read(ref _waitingTicks);
            return since == NoneWaits ? null : new TimeSpan(Math.Max(0, records.UtcTicks - since));
        }
    }

    /// <summary>A purge has waited for longer than a few passes, which a working sequencer never causes.</summary>
    public bool IsOverdue => Waited > TimeSpan.FromSeconds(30) + (4 * _interval);

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await records.PauseAsync(_interval * (0.5 + records.Jitter), stop).ConfigureAwait(false);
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
        var order = await gate.GetStatusAsync().ConfigureAwait(false);
        var due = Layout.Range(records.Layout.Purges, _doneTicks, now);
        await foreach (var page in records.PagesAsync(due).ConfigureAwait(false))
            await ForEachIdAsync(page, items => PurgeAsync(items, order.Exists ? now : null)).ConfigureAwait(false);
        _doneTicks = now - MaxLateness.Ticks;

        var waiting = await PurgeHeldAsync(order, now).ConfigureAwait(false);
        // While the application was down, no purger ran. That time says nothing about the sequencer.
        _blockedSinceTicks = waiting == NoneWaits ? NoneWaits : Math.Min(_blockedSinceTicks, now);
        Volatile.Write(ref _waitingTicks, Math.Max(waiting, _blockedSinceTicks));
        _heldDoneTicks = Math.Min(now, waiting) - MaxLateness.Ticks;
        WarnIfOverdue();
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

    private Task ForEachIdAsync(QueryPage page, Func<IGrouping<string, DynamoItem>, Task> purge)
    {
        return Concurrently.ForEachAsync(page.Items.GroupBy(Layout.IdOfPurge), IdsAtOnce, TryAsync, CancellationToken.None);

        async Task TryAsync(IGrouping<string, DynamoItem> items)
        {
            try
            {
                await purge(items).ConfigureAwait(false);
            }
            catch (InvalidDataException e)
            {
                // One damaged id must not hold up the others.
                records.Warn($"deleted data of '{items.Key}' stays stored: {e.Message}");
            }
        }
    }

    /// <param name="items">The due tasks of one id.</param>
    /// <param name="holdAt">The due time with which the events move to the held purges; null: they are purged now.</param>
    private async Task PurgeAsync(IGrouping<string, DynamoItem> items, long? holdAt)
    {
        var task = items.SelectMany(item => StoredValue.DecodeAll(item.Key, item.Result, PurgeTask.Decode))
            .Aggregate((a, b) => a.Merge(b));
        if (task.EventsTo > 0)
        {
            if (holdAt is { } ticks) await HoldAsync(items.Key, ticks, new(task.EventsTo, 0)).ConfigureAwait(false);
            else await PurgeEventsAsync(new(records, items.Key), task.EventsTo).ConfigureAwait(false);
        }
        if (task.Snapshot != default) await snapshots.PurgeAsync(items.Key, task.Snapshot).ConfigureAwait(false);
        await records.DeleteAsync(items).ConfigureAwait(false);
    }

    private Task<PutResult> HoldAsync(string id, long dueTicks, HeldPurge purge) =>
        records.PutAsync(records.Layout.HeldPurge(dueTicks, id), purge.Encode(), default);

    /// <returns>The due time of the oldest purge that still waits.</returns>
    private async Task<long> PurgeHeldAsync(OrderStatus order, long now)
    {
        List<long> waiting = [NoneWaits];
        var due = Layout.Range(records.Layout.HeldPurges, _heldDoneTicks, now) with { Limit = 1 };
        await foreach (var page in records.PagesAsync(due).ConfigureAwait(false))
        {
            if (page.Items is not [var oldest, ..]) continue;
            if (order is { Exists: true, Generation: null })
            {
                if (!await gate.IsGivenUpAsync().ConfigureAwait(false)) return Layout.TicksOfPurge(oldest);
                order = order with { Exists = false };
            }
            await ForEachIdAsync(page, async items =>
            {
                var ticks = await AdvanceAsync(items, order.Generation).ConfigureAwait(false);
                lock (waiting) waiting[0] = Math.Min(waiting[0], ticks);
            }).ConfigureAwait(false);
        }
        return waiting[0];
    }

    /// <summary>Purges the events that have had offsets for the delay, and starts the delay for those that have got theirs.</summary>
    /// <param name="items">The due held purges of one id.</param>
    /// <param name="generation">That of the running sequencer; null: the journal has no order any more.</param>
    /// <returns>The due time of the oldest item that still waits.</returns>
    private async Task<long> AdvanceAsync(IGrouping<string, DynamoItem> items, long? generation)
    {
        var log = new EventLog(records, items.Key);
        var ripe = items.ToLookup(item => generation is null || PurgesIn(item).All(purge => purge.Generation == generation));
        if (ripe[true].Any())
        {
            await PurgeEventsAsync(log, ripe[true].Max(EventsTo)).ConfigureAwait(false);
            await records.DeleteAsync(ripe[true]).ConfigureAwait(false);
        }
        if (generation is not { } current || !ripe[false].Any()) return NoneWaits;

        var progress = await gate.GetProgressAsync(log.Id, current).ConfigureAwait(false);
        // A task may name more than the head hides, after a failed deletion or a restore.
        var coversAll = progress >= ripe[false].Max(EventsTo)
            || progress >= (await log.GetHeadAsync().ConfigureAwait(false)).Head.DeletedTo;
        var covered = ripe[false].ToLookup(item => coversAll || EventsTo(item) <= progress);
        if (covered[true].Any())
        {
            var released = new HeldPurge(Math.Min(progress, covered[true].Max(EventsTo)), current);
            await HoldAsync(log.Id, records.UtcTicks + delay.Ticks, released).ConfigureAwait(false);
            await records.DeleteAsync(covered[true]).ConfigureAwait(false);
        }
        return covered[false].Select(Layout.TicksOfPurge).Append(NoneWaits).Min();

        static IEnumerable<HeldPurge> PurgesIn(DynamoItem item) => StoredValue.DecodeAll(item.Key, item.Result, HeldPurge.Decode);

        static long EventsTo(DynamoItem item) => PurgesIn(item).Max(purge => purge.EventsTo);
    }

    private void WarnIfOverdue()
    {
        var hadWarned = _hasWarned;
        _hasWarned = IsOverdue;
        if (!_hasWarned || hadWarned) return;
        records.Warn(
            $"deleted events stay in the bucket {records.Layout.Bucket} until they have offsets, and the oldest purge has "
            + $"waited for {Waited?.TotalSeconds:0} s: start a sequencer or look at its log, or give projections up with "
            + "DynamoJournalAdmin.RetireOrderAsync");
    }
}
