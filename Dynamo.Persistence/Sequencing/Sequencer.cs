using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// Gives each event its offset (docs/decisions/persistence.md). Each round finds the changed ids in the feed, confirms
/// their new events, and appends pointers to them to the order.
/// </summary>
internal sealed class Sequencer(IRecords records, IEventFeed feed, Term term, int valueBytes)
{
    private const int PointersPerAppend = 4096;
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(5);

    private readonly ProgressTable _progress = new(records, term.Start.Generation);
    private readonly BlockedIds _blocked = new(records);
    private long _end = term.End;

    // The ids whose confirmed events the last round has held back, with their highest numbers.
    private Dictionary<string, long> _left = [];

    // The point of the last round, if that has held events back.
    private FeedPoint? _awaited;

    // Every event before this cursor has an offset.
    private string _passed = term.Start.Cursor;
    private TimeSpan? _savedAt;

    /// <summary>The order cannot be read from the checkpoint on, so the next term must start a generation.</summary>
    public bool HasBadCheckpoint { get; private set; }

    /// <summary>Ends only with an exception.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        if (_passed == "") await new ProgressRebuild(records, term, _progress).RunAsync(stop).ConfigureAwait(false);
        else await ResumeProgressAsync(stop).ConfigureAwait(false);
        var changed = new ChangedIds(feed, records, _passed == "" ? DynamoWatch.Beginning : _passed, stop);
        await using var closing = changed.ConfigureAwait(false);
        // A restore may have removed a blocked id, which the feed would then never show.
        var toCheckAgain = await _blocked.LoadAsync().ConfigureAwait(false);
        var busyAt = records.Now;
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var ids = new SortedSet<string>(_left.Keys, StringComparer.Ordinal);
            ids.UnionWith(toCheckAgain);
            toCheckAgain.Clear();
            var point = await changed.AddAsync(ids, new(records.Now, records.UtcTicks, term.StoredBeat)).ConfigureAwait(false);
            await SequenceAsync(ids, point.Start.UtcTicks, stop).ConfigureAwait(false);
            Reach(point);
            await CheckpointAsync().ConfigureAwait(false);
            if (ids.Count > 0) busyAt = records.Now;
            if (!point.IsCaughtUp) continue;
            await records.PauseAsync(records.Now - busyAt < IdlePause ? BusyPause : IdlePause, stop).ConfigureAwait(false);
        }
    }

    private async Task ResumeProgressAsync(CancellationToken stop)
    {
        try
        {
            var reader = await term.Order.OpenAsync().ConfigureAwait(false);
            await foreach (var page in reader.ReadAsync(new(term.Start.Position + 1), _end).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                foreach (var placed in page) _progress.Advance(placed.Pointer.Id, placed.Pointer.After);
            }
        }
        catch (InvalidDataException)
        {
            HasBadCheckpoint = true;
            throw;
        }
    }

    private async Task SequenceAsync(SortedSet<string> ids, long beforeTicks, CancellationToken stop)
    {
        var count = EventMerge.FirstCount(ids.Count);
        var read = await Concurrently.MapAsync(ids, EventMerge.IdsAtOnce, (id, _) => FindAsync(id, count), stop)
            .ConfigureAwait(false);
        NewEvents[] found = [.. read.Select(log => log.Events).OfType<NewEvents>()];
        var merge = new EventMerge(found, IsDue);
        while (await merge.TakeAsync(PointersPerAppend, stop).ConfigureAwait(false) is [_, ..] pointers)
        {
            var appends = EventOrder.AppendsOf(pointers, term.Start.Generation, _end, valueBytes);
            await term.Writer.AppendAsync(appends, stop).ConfigureAwait(false);
            _end = appends[^1].Last;
            foreach (var pointer in pointers) _progress.Advance(pointer.Id, pointer.After);
            if (_progress.IsFull) await CheckpointAsync().ConfigureAwait(false);
        }
        foreach (var events in found.Where(events => events.Pointers.Count == 0)) _progress.Advance(events.Id, events.Read);
        _left = found.Where(events => events.Pointers.Count > 0).ToDictionary(events => events.Id, events => events.Highest);
        var damaged = read.Where(log => log.IsDamaged).Select(log => log.Id);
        var whole = read.Where(log => log.IsWhole).Select(log => log.Id);
        await _blocked.UpdateAsync(damaged, whole, stop).ConfigureAwait(false);

        // The feed may not have shown all that precedes a later event. One round is enough, whatever its writer's clock says.
        bool IsDue(Pointer pointer) => pointer.Ticks <= beforeTicks || pointer.SequenceNr <= _left.GetValueOrDefault(pointer.Id);
    }

    private async Task<ReadLog> FindAsync(string id, int count)
    {
        try
        {
            var progress = await _progress.GetAsync(id).ConfigureAwait(false);
            var events = await NewEvents.FindAsync(new(records, id), progress, count, WarnOfPurged)
                .ConfigureAwait(false);
            return new(id, events, IsUnreadable: false);
        }
        catch (InvalidDataException e)
        {
            NewEvents.WarnOfDamage(records, id, e);
            return new(id, Events: null, IsUnreadable: true);
        }
    }

    private void WarnOfPurged(string id, NumberRange purged)
    {
        // The first pass of a new order meets whatever was purged before the order existed.
        if (term.End == 0 && _passed == "") return;
        records.Warn($"events {purged.First} to {purged.Last} of '{id}' were purged or lost before they got offsets");
    }

    // A round finishes all that the previous one has held back.
    private void Reach(FeedPoint point)
    {
        if (_awaited is { } earlier) Pass(earlier);
        _awaited = _left.Count > 0 ? point : null;
        if (_awaited is null) Pass(point);
    }

    private void Pass(FeedPoint point)
    {
        _passed = point.Cursor;
        if (point.IsCaughtUp) term.Cover(point.Start);
    }

    private async Task CheckpointAsync()
    {
        if (!_progress.IsFull && (_passed == "" || records.Now - _savedAt < CheckpointInterval)) return;
        await _progress.SaveAsync().ConfigureAwait(false);
        if (_passed == "") return;
        term.Checkpoint(_end, _passed);
        _savedAt = records.Now;
    }

    /// <summary>What a round has read of one id.</summary>
    /// <param name="Id">The persistence id.</param>
    /// <param name="Events">Null: the log has nothing new, or is unreadable.</param>
    /// <param name="IsUnreadable">Not even the end of the log could be read.</param>
    private readonly record struct ReadLog(string Id, NewEvents? Events, bool IsUnreadable)
    {
        public bool IsDamaged => IsUnreadable || Events is { IsDamaged: true };

        public bool IsWhole => !IsDamaged && Events is not { HasUnread: true };
    }
}
