using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>The confirmed events of one id that have no offset yet.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Pointers">The first of them, in order.</param>
/// <param name="Highest">The log's confirmed end; 0: it has nothing new.</param>
/// <param name="IsAll">The pointers reach that end.</param>
internal sealed record NewEvents(string Id, IReadOnlyList<Pointer> Pointers, long Highest, bool IsAll)
{
    // One long log must not hold up the others.
    private const int MaxPointers = 1000;

    /// <summary>The id's progress once the pointers are appended; null: unchanged.</summary>
    public Progress? Progress => IsAll && Highest > 0 ? new(Highest, Highest + 1)
        : Pointers is [.., var last] ? last.After : null;

    public static NewEvents None(string id) => new(id, [], 0, IsAll: true);

    /// <exception cref="InvalidDataException">The log cannot be replayed.</exception>
    public static async Task<NewEvents> ReadAsync(EventLog log, Progress progress)
    {
        var wanted = new ReplayStart(progress.SequenceNr + 1)
        {
            MinStart = progress.NextStart,
            IncludesHidden = true,
            IsPoll = true,
        };
        var confirmed = await log.ConfirmAsync(wanted).ConfigureAwait(false);
        if (confirmed.Highest < wanted.From) return None(log.Id);
        List<Pointer> pointers = [];
        await foreach (var page in log.ReplayWhatIsLeftAsync(wanted, confirmed.Highest, confirmed).ConfigureAwait(false))
        {
            pointers.AddRange(
                from batch in page.Batches
                from stored in EventList.Of(log.Id, batch).Events
                where stored.SequenceNr >= page.From
                select Pointer.To(log.Id, batch, stored));
            if (pointers.Count >= MaxPointers) return new(log.Id, pointers, confirmed.Highest, page.Next > confirmed.Highest);
        }
        return new(log.Id, pointers, confirmed.Highest, IsAll: true);
    }

    /// <summary>Merges the events of several ids by their time, and keeps the order of each id.</summary>
    public static IEnumerable<Pointer> Merge(IEnumerable<NewEvents> ids) =>
        ids.SelectMany(events => events.WithRisingTimes()).OrderBy(timed => timed.Ticks).Select(timed => timed.Pointer);

    /// <summary>Holds back the events after a time, because the feed may not have shown all that precede them.</summary>
    /// <param name="ticks">When the read of the feed began.</param>
    /// <param name="heldTo">The events up to here have waited once, which is enough whatever their writer's clock says.</param>
    public NewEvents Before(long ticks, long heldTo)
    {
        Pointer[] due = [.. Pointers.TakeWhile(pointer => pointer.Ticks <= ticks || pointer.SequenceNr <= heldTo)];
        return due.Length == Pointers.Count ? this : this with { Pointers = due, IsAll = false };
    }

    private IEnumerable<(long Ticks, Pointer Pointer)> WithRisingTimes()
    {
        var ticks = long.MinValue;
        foreach (var pointer in Pointers)
        {
            ticks = Math.Max(ticks, pointer.Ticks);
            yield return (ticks, pointer);
        }
    }
}
