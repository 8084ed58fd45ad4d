using Akka.Persistence;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Hides events and snapshots, keeps the <see cref="DeletionNote"/> true, and leaves the rest to the
/// <see cref="Purger"/>. The deletions of one id take turns, since each reads what the other changes. Thread-safe.
/// </summary>
internal sealed class Deletions(IRecords records, Snapshots snapshots, OperationAdmission admission, TimeSpan purgeDelay)
{
    private readonly IdTurns _turns = new();

    /// <summary>Hides the events up to a sequence number, but no future ones.</summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="to">The last event to hide.</param>
    /// <param name="writes">The id's writes in flight, which come first.</param>
    public Task DeleteEventsAsync(string id, long to, Task writes) => _turns.RunAsync(id, async () =>
    {
        await writes.ConfigureAwait(false);
        await admission.RunAsync(() => HideEventsAsync(new(records, id), to)).ConfigureAwait(false);
    });

    public Task DeleteSnapshotsAsync(string id, SnapshotSelectionCriteria criteria) =>
        _turns.RunAsync(id, () => admission.RunAsync(() => HideSnapshotsAsync(new(records, id), criteria)));

    private async Task HideEventsAsync(EventLog log, long to)
    {
        var (stored, highest, _) = await log.ConfirmAsync().ConfigureAwait(false);
        var head = stored.Head;
        to = Math.Min(to, highest);
        if (Math.Max(to, head.DeletedTo) <= 0) return;
        // Also a deletion that hides nothing new: it resumes a purge that 0.9.0 has left unfinished.
        await ScheduleAsync(log.Id, new(Math.Max(to, head.DeletedTo), default)).ConfigureAwait(false);
        if (to < head.DeletedTo) return;

        var newest = await snapshots.NewestAsync(log.Id, SnapshotSelectionCriteria.Latest, _ => true).ConfigureAwait(false);
        var covered = newest is null ? 0 : Math.Min(to, SnapshotName.Of(newest).SequenceNr);
        var (note, context) = await log.GetNoteAsync(head).ConfigureAwait(false);
        note = note.Merge(new(to, covered, note.IntactAfter(head)));
        await log.PutNoteAsync(note, context).ConfigureAwait(false);
        await log.PutHeadAsync(head with { DeletedTo = to, Note = note }, stored.Context).ConfigureAwait(false);
    }

    private async Task HideSnapshotsAsync(EventLog log, SnapshotSelectionCriteria criteria)
    {
        var all = SnapshotSelectionCriteria.Latest;
        var newest = await snapshots.NewestAsync(log.Id, all, _ => true).ConfigureAwait(false);
        if (newest is not null && !Snapshots.Selects(criteria, SnapshotName.Of(newest)))
        {
            await snapshots.RetireAsync(log.Id, criteria, newest, name => ScheduleAsync(log.Id, new(0, name)))
                .ConfigureAwait(false);
            return;
        }

        // The actor gives up its latest state on purpose, so recoveries must no longer miss it.
        var kept = await snapshots.NewestAsync(log.Id, all, name => !Snapshots.Selects(criteria, name)).ConfigureAwait(false);
        var covered = kept is null ? 0 : SnapshotName.Of(kept).SequenceNr;
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var (note, context) = await log.GetNoteAsync(head).ConfigureAwait(false);
        if (covered < note.Covered && note.Covered <= criteria.MaxSequenceNr)
            await log.PutNoteAsync(note with { Covered = covered }, context).ConfigureAwait(false);
        await snapshots.DeleteAsync(log.Id, criteria).ConfigureAwait(false);
    }

    private async Task ScheduleAsync(string id, PurgeTask task)
    {
        var key = records.Layout.Purge(records.UtcTicks + purgeDelay.Ticks, id);
        await records.PutAsync(key, task.Encode(), default).ConfigureAwait(false);
    }
}
