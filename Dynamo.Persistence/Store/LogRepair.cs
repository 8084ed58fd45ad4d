using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Carries out a <see cref="RepairPlan"/>. A batch without events in a new epoch hides the batches that it covers, also
/// from older releases. Every step can be repeated.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="getSnapshot">Gives the number of the id's latest whole snapshot, or 0.</param>
internal sealed class LogRepair(EventLog log, Func<Task<long>> getSnapshot)
{
    private const int MaxClaims = 12;

    // The batches of earlier repairs that the last scan has read.
    private readonly List<BatchItem> _earlier = [];

    // A head by which readers find every batch that was scanned. The stored one may be older than its batches.
    private Head _covering = Head.Empty;

    // The note on which the last plan relies. It may be on a minority, so that the next read misses it.
    private DeletionNote _plannedNote = DeletionNote.Empty;

    /// <summary>This repair or an earlier one has changed the log, so the order may still point to hidden events.</summary>
    public bool NeedsNewGeneration { get; private set; }

    public async Task<RepairPlan> PlanAsync()
    {
        var confirmed = await log.ConfirmAsync().ConfigureAwait(false);
        return await PlanAsync(confirmed.Highest).ConfigureAwait(false);
    }

    /// <summary>Replaces the log's writer only if events are missing.</summary>
    public async Task<RepairPlan> RunAsync()
    {
        await RestoreLostHeadAsync().ConfigureAwait(false);
        var plan = await PlanAsync().ConfigureAwait(false);
        NeedsNewGeneration = plan.Missing.Length > 0 || _earlier.Count > 0;
        if (plan.Missing.Length > 0)
        {
            var claim = await ClaimAsync().ConfigureAwait(false);
            // The replaced writer may have saved a snapshot since the first plan.
            plan = await PlanAsync(claim.After).ConfigureAwait(false);
            foreach (var (first, last) in plan.Covers)
            {
                var batch = new Batch(claim.Epoch, first, last, first - 1, Batch.RepairEvents);
                await log.MergeHeadAsync(Head.Empty.Covering(batch)).ConfigureAwait(false);
                await log.PutAsync(batch).ConfigureAwait(false);
            }
        }

        // An earlier repair may have failed, and left its writes on a minority.
        foreach (var (batch, read) in _earlier.Where(item => !item.Result.IsSettled))
            await log.PutAsync(batch, read.Context).ConfigureAwait(false);
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        if (head.MaxSpan < _covering.MaxSpan) await log.MergeHeadAsync(_covering).ConfigureAwait(false);
        var (storedNote, context) = await log.GetNoteAsync(head).ConfigureAwait(false);
        var note = storedNote.Merge(plan.Note ?? _plannedNote);
        if (plan.Note is not null || note != storedNote || note.Covered < head.Note.Covered)
            await log.PutNoteAsync(note, context).ConfigureAwait(false);
        return plan;
    }

    private async Task<RepairPlan> PlanAsync(long highest)
    {
        var (head, note) = await GetHeadAndNoteAsync().ConfigureAwait(false);
        _earlier.Clear();
        var holes = await log.HolesAsync(head, new(note.PurgedIn(head) + 1, highest), Visit)
            .ToArrayAsync().ConfigureAwait(false);

        // A purge during the scan is no loss. The snapshot is read last, since it precedes its deletion.
        (head, note) = await GetHeadAndNoteAsync().ConfigureAwait(false);
        _plannedNote = note;
        var intact = note.PurgedIn(head) + 1;
        holes = [.. holes.Where(hole => hole.Last >= intact).Select(hole => hole with { First = Math.Max(hole.First, intact) })];
        var mayLackEvents = holes.Length > 0 || note.CoveredIn(head) > 0;
        var snapshot = mayLackEvents ? await getSnapshot().ConfigureAwait(false) : 0;
        return RepairPlan.Of(head, note, snapshot, highest, holes);

        void Visit(BatchItem item)
        {
            _covering = _covering.Covering(item.Batch);
            if (item.Batch.IsOfRepair) _earlier.Add(item);
        }
    }

    private async Task<(Head Head, DeletionNote Note)> GetHeadAndNoteAsync()
    {
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var (note, _) = await log.GetNoteAsync(head).ConfigureAwait(false);
        return (head, note);
    }

    private async Task<Claim> ClaimAsync()
    {
        for (var attempt = 0; attempt < MaxClaims; attempt++)
        {
            var (stored, highest, _) = await log.ConfirmAsync().ConfigureAwait(false);
            if (await log.ClaimAsync(highest, stored).ConfigureAwait(false) is { } head) return head.Claim;
        }
        throw new WriterConflictException(log.Id, "its actor keeps writing, so stop it for the repair");
    }

    // Without its head a log looks empty. A claim finds the batches, and rebuilds the head from them.
    private async Task RestoreLostHeadAsync()
    {
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        if (head.Claim.Epoch > 0) return;
        var tail = await Tail.FindAsync(log, head, page: null).ConfigureAwait(false);
        if (tail.Newer is not null) await log.ClaimAsync(position: 0).ConfigureAwait(false);
    }
}
