using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// Starts a generation. A backup or a link copies the order, the progress and the events at different times. So the order
/// is cut at its first hole, and only a pointer counts whose event is in its log: the others' numbers will be used again.
/// </summary>
internal sealed class ProgressRebuild(IRecords records, Term term, ProgressTable progress)
{
    private readonly EventLookup _lookup = new(records);

    public async Task RunAsync(CancellationToken stop)
    {
        var reader = new OrderReader(term.Order.Log, await CutAsync(stop).ConfigureAwait(false));
        await foreach (var page in reader.ReadAsync(new(1), term.End).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            Placed[][] chunks =
                [.. page.GroupBy(placed => placed.Pointer.Id).SelectMany(ofId => ofId.Chunk(EventLookup.ChunkLength))];
            var reached = await Concurrently.MapAsync(chunks, EventMerge.IdsAtOnce, (ofId, _) => ProgressOfAsync(ofId), stop)
                .ConfigureAwait(false);
            foreach (var (ofId, after) in chunks.Zip(reached))
            {
                if (after != Progress.None) progress.Advance(ofId[0].Pointer.Id, after);
            }
            if (progress.IsFull) await progress.SaveAsync().ConfigureAwait(false);
        }
    }

    // The cuts are stored even if they are unchanged, so that they replace a late write of a former sequencer.
    private async Task<OrderCuts> CutAsync(CancellationToken stop)
    {
        var (stored, context) = await term.Order.GetCutsAsync().ConfigureAwait(false);
        if (stored.Generation > term.Start.Generation) throw new SequencerReplacedException();
        var cuts = stored.UpTo(term.End) with { Generation = term.Start.Generation };
        var log = term.Order.Log;
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var covering = head;
        var holes = cuts.Kept(1, term.End).ToAsyncEnumerable().SelectMany(range => log.HolesAsync(head, range, Visit));
        if (await holes.Take(1).ToListAsync(stop).ConfigureAwait(false) is [var hole])
        {
            cuts = cuts.With(new(hole.First, term.End));
            records.Warn(
                $"the order of events in the bucket {records.Layout.Bucket} lacks position {hole.First}: its last "
                + $"{term.End - hole.First + 1} offsets are void, and their events get new ones");
        }
        // The head may be older than its batches. A reader would then not look back far enough for a long one.
        if (covering != head) await log.MergeHeadAsync(covering).ConfigureAwait(false);
        await records.PutAsync(records.Layout.Cuts, cuts.Encode(), context).ConfigureAwait(false);
        return cuts;

        void Visit(BatchItem item)
        {
            stop.ThrowIfCancellationRequested();
            covering = covering.Covering(item.Batch);
        }
    }

    private async Task<Progress> ProgressOfAsync(Placed[] ofId)
    {
        try
        {
            var found = await _lookup.FindAsync(ofId, term.Start.Generation).ConfigureAwait(false);
            var reached = found.Select(one => one.Placed.Pointer.After).Aggregate(Progress.None, (a, b) => a.Max(b));
            if (reached.SequenceNr >= ofId[^1].Pointer.SequenceNr) return reached;
            return reached.Max(await PurgedAsync(ofId).ConfigureAwait(false));
        }
        catch (InvalidDataException)
        {
            // The log has lost events before its end. If they are restored, they must not get second offsets.
            if (ofId is [var only]) return only.Pointer.After;
            var half = ofId.Length / 2;
            var later = await ProgressOfAsync(ofId[half..]).ConfigureAwait(false);
            return later != Progress.None ? later : await ProgressOfAsync(ofId[..half]).ConfigureAwait(false);
        }
    }

    // The numbers of purged events are never used again, and the sequencer must not report them as missed.
    private async Task<Progress> PurgedAsync(Placed[] ofId)
    {
        var log = new EventLog(records, ofId[0].Pointer.Id);
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        var (note, _) = await log.GetNoteAsync(head).ConfigureAwait(false);
        var purged = note.PurgedIn(head);
        return Progress.None with { SequenceNr = Math.Min(purged, ofId.Max(placed => placed.Pointer.SequenceNr)) };
    }
}
