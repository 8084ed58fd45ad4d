using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// Gives each event its offset (docs/decisions/persistence.md). Each round finds the changed ids in the feed, confirms
/// their new events, and appends pointers to them to the order.
/// </summary>
internal sealed class Sequencer(IRecords records, IEventFeed feed, Term term, int valueBytes)
{
    private const int IdsAtOnce = 64;
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(5);

    private readonly ProgressTable _progress = new(records, term.Start.Generation);
    private long _end = term.End;

    // The ids whose confirmed events the last round has not finished, with their highest numbers.
    private Dictionary<string, long> _left = [];

    // The oldest point that is not passed yet, and the events that were left at that point.
    private (FeedPoint Point, Dictionary<string, long> Left)? _awaited;

    // Every event before this cursor has an offset.
    private string _passed = term.Start.Cursor;
    private TimeSpan? _savedAt;

    /// <summary>Ends only with an exception.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await (_passed == "" ? RebuildProgressAsync(stop) : ResumeProgressAsync(stop)).ConfigureAwait(false);
        var changed = new ChangedIds(feed, _passed == "" ? DynamoWatch.Beginning : _passed, stop);
        await using var closing = changed.ConfigureAwait(false);
        var busyAt = records.Now;
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var ids = new SortedSet<string>(_left.Keys, StringComparer.Ordinal);
            var point = await changed.AddAsync(ids, new(records.Now, records.UtcTicks, term.StoredBeat)).ConfigureAwait(false);
            var hasBacklog = await SequenceAsync(ids, point.Start.UtcTicks, stop).ConfigureAwait(false);
            Reach(point);
            await CheckpointAsync().ConfigureAwait(false);
            if (ids.Count > 0) busyAt = records.Now;
            if (hasBacklog || !point.IsCaughtUp) continue;
            await records.PauseAsync(records.Now - busyAt < IdlePause ? BusyPause : IdlePause, stop).ConfigureAwait(false);
        }
    }

    private async Task ResumeProgressAsync(CancellationToken stop)
    {
        await foreach (var page in term.Order.ReadAsync(new(term.Start.Position + 1), _end).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            foreach (var placed in page) _progress.Advance(placed.Pointer.Id, placed.Pointer.After);
        }
    }

    // A backup copies the order, the progress and the events at different times. So only a pointer counts whose event is
    // in its log: the numbers of the others will be used again.
    private async Task RebuildProgressAsync(CancellationToken stop)
    {
        var lookup = new EventLookup(records);
        await foreach (var page in term.Order.ReadAsync(new(1), _end).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            var chunks = page.GroupBy(placed => placed.Pointer.Id).SelectMany(ofId => ofId.Chunk(EventLookup.ChunkLength));
            var lasts = await Concurrently.MapAsync(chunks, IdsAtOnce, LastFoundAsync, stop).ConfigureAwait(false);
            foreach (var last in lasts.OfType<Pointer>()) _progress.Advance(last.Id, last.After);
            if (_progress.IsFull) await _progress.SaveAsync().ConfigureAwait(false);
        }

        async Task<Pointer?> LastFoundAsync(Placed[] ofId, CancellationToken _)
        {
            try
            {
                var found = await lookup.FindAsync(ofId, term.Start.Generation).ConfigureAwait(false);
                return found.Select(one => one.Placed.Pointer).LastOrDefault();
            }
            catch (InvalidDataException)
            {
                // The log has lost events before its end. If they are restored, they must not get second offsets.
                return ofId[^1].Pointer;
            }
        }
    }

    /// <returns>Some id has more events than one round takes.</returns>
    private async Task<bool> SequenceAsync(IEnumerable<string> ids, long beforeTicks, CancellationToken stop)
    {
        var found = await Concurrently.MapAsync(ids, IdsAtOnce, (id, _) => ReadAsync(id), stop).ConfigureAwait(false);
        NewEvents[] due = [.. found.Select(events => events.Before(beforeTicks, _left.GetValueOrDefault(events.Id)))];
        if (EventOrder.AppendsOf(NewEvents.Merge(due), term.Start.Generation, _end, valueBytes) is [.., var last] appends)
        {
            await term.Writer.AppendAsync(appends, stop).ConfigureAwait(false);
            _end = last.Last;
        }
        foreach (var events in due)
        {
            if (events.Progress is { } progress) _progress.Advance(events.Id, progress);
            if (_awaited?.Left is not { } awaited || !awaited.TryGetValue(events.Id, out var highest)) continue;
            if (events.IsAll || events.Progress?.SequenceNr >= highest) awaited.Remove(events.Id);
        }
        _left = due.Where(events => !events.IsAll).ToDictionary(events => events.Id, events => events.Highest);
        return Array.Exists(found, events => !events.IsAll);
    }

    private async Task<NewEvents> ReadAsync(string id)
    {
        try
        {
            var progress = await _progress.GetAsync(id).ConfigureAwait(false);
            return await NewEvents.ReadAsync(new(records, id), progress).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            // No recovery replays them either, and a repair shows in the feed.
            records.Warn($"the new events of '{id}' get no offsets until this is repaired: {e.Message}");
            return NewEvents.None(id);
        }
    }

    private void Reach(FeedPoint point)
    {
        if (_awaited is var (earlier, left))
        {
            if (left.Count > 0) return;
            Pass(earlier);
        }
        _awaited = _left.Count > 0 ? (point, new(_left)) : null;
        if (_awaited is null) Pass(point);
    }

    private void Pass(FeedPoint point)
    {
        _passed = point.Cursor;
        if (point.IsCaughtUp) term.Cover(point.Start);
    }

    private async Task CheckpointAsync()
    {
        if (_passed == "" || (records.Now - _savedAt < CheckpointInterval && !_progress.IsFull)) return;
        await _progress.SaveAsync().ConfigureAwait(false);
        term.Checkpoint(_end, _passed);
        _savedAt = records.Now;
    }
}
