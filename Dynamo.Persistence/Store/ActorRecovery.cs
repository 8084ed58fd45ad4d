using Akka.Persistence;

namespace Dynamo.Persistence.Store;

/// <summary>The journal's part of one recovery. Akka first asks for the highest number, and then for the replay.</summary>
/// <param name="log">The actor's log.</param>
/// <param name="snapshots">The snapshots of its journal.</param>
/// <param name="criteria">What the actor has asked of that snapshot store; null: it uses another.</param>
internal sealed class ActorRecovery(EventLog log, Snapshots snapshots, SnapshotSelectionCriteria? criteria)
{
    private Confirmed? _confirmed;

    /// <param name="after">The sequence number of the actor's snapshot, or 0.</param>
    public async Task<Confirmed> ConfirmAsync(long after) =>
        _confirmed = await log.ConfirmAsync(new(after + 1)).ConfigureAwait(false);

    /// <summary>Replays the live events. If the actor lacks the snapshot of deleted ones, it replays those too.</summary>
    /// <returns>Each page, with the last sequence number to take from it.</returns>
    /// <exception cref="InvalidDataException">The store lacks events that the actor's state needs.</exception>
    public async IAsyncEnumerable<(ReplayPage Page, long To)> ReplayAsync(long from, long to)
    {
        var next = Math.Max(from, 1);
        await foreach (var page in log.ReplayAsync(new(next), to, _confirmed).ConfigureAwait(false))
        {
            // The replay skips what is deleted, also if that happens between two of its pages.
            await foreach (var hidden in HiddenAsync(next, Math.Min(to, page.From - 1)).ConfigureAwait(false))
                yield return hidden;
            yield return (page, to);
            next = page.Next;
        }
        await foreach (var hidden in HiddenAsync(next, to).ConfigureAwait(false)) yield return hidden;
    }

    private async IAsyncEnumerable<(ReplayPage Page, long To)> HiddenAsync(long from, long to)
    {
        if (from > to || criteria is not { MaxSequenceNr: > 0 }) yield break;
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var (note, _) = await log.GetNoteAsync(head).ConfigureAwait(false);
        var covered = note.CoveredIn(head);
        from = Math.Max(from, head.Claim.Origin + 1);
        to = Math.Min(to, covered);
        if (from > to) yield break;
        // An actor may decline a snapshot that exists. One that wanted the latest has been overtaken by it.
        var wantsLatest = criteria.MaxSequenceNr == long.MaxValue && criteria.MaxTimeStamp == DateTime.MaxValue;
        if (!wantsLatest && await snapshots.CoversAsync(log.Id, covered).ConfigureAwait(false)) yield break;

        log.Records.Warn($"'{log.Id}' lacks the snapshot that covers its deleted events {from} to {to}: replaying them");
        await foreach (var page in log.ReplayAsync(new(from) { IncludesHidden = true }, to).ConfigureAwait(false))
        {
            if (page.From > from) break;
            yield return (page, to);
            from = page.Next;
        }
        if (from <= to)
        {
            throw new InvalidDataException(
                $"events {from} to {to} of '{log.Id}' are missing from the bucket {log.Records.Layout.Bucket}: they were "
                + "deleted, and the recovery lacks the snapshot that covered them");
        }
    }
}
