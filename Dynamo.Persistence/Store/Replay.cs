using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Decides which batches a replay yields: for each sequence number, that of the highest epoch.</summary>
/// <param name="Chosen">The batches to replay, in order.</param>
/// <param name="Superseded">Batches of failed writes or of replaced writers.</param>
/// <param name="Undecided">To be passed again, before the next page.</param>
/// <param name="Next">The first sequence number that no chosen batch covers.</param>
internal sealed record Replay(List<Batch> Chosen, List<Batch> Superseded, List<Batch> Undecided, long Next)
{
    /// <summary>Chooses batches up to <paramref name="to"/>, or up to a sequence number that none covers.</summary>
    /// <param name="batches">All batches that cover a number within the bounds, and any others, by their start.</param>
    /// <param name="from">The first sequence number wanted.</param>
    /// <param name="to">At most the log's confirmed end.</param>
    public static Replay Of(List<Batch> batches, long from, long to)
    {
        var (chosen, superseded, next, read) = (new List<Batch>(batches.Count), new List<Batch>(), from, 0);
        while (next <= to)
        {
            var (start, best) = (read, default(Batch));
            for (; read < batches.Count && batches[read].First <= next; read++)
                if (batches[read].Covers(next) && batches[read].Epoch > (best?.Epoch ?? 0)) best = batches[read];
            if (best is null) break;
            for (var i = start; i < read; i++)
                if (batches[i].Last >= from && !ReferenceEquals(batches[i], best)) superseded.Add(batches[i]);
            chosen.Add(best);
            next = best.Last + 1;
        }
        // The batches that a repair hides are no sign of a conflict.
        if (superseded.Count > 0)
        {
            foreach (var repair in chosen.Where(batch => batch.IsOfRepair)) superseded.RemoveAll(batch => repair.Covers(batch.Last));
        }
        return new(chosen, superseded, batches[read..], next);
    }
}
