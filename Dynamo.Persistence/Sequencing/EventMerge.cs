using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// Merges the new events of many ids by their time, and keeps the order of each id. A heap has the next time of each
/// id, so no event is taken before an earlier one that is still unread.
/// </summary>
internal sealed class EventMerge
{
    public const int IdsAtOnce = 64;

    // The budget of all ids. Beyond it, each id still reads its minimum.
    private const int MaxPointers = 400_000;
    private const int MinPerRead = 2;
    private const int MaxPerRead = 1000;

    private readonly PriorityQueue<NewEvents, (long Ticks, int Turn)> _heap = new();

    // The ids that have used up half of their last read. They are read together, once one of them has run out.
    private readonly List<NewEvents> _low = [];
    private readonly HashSet<NewEvents> _isLow = [];
    private readonly Func<Pointer, bool> _isDue;
    private int _held;
    private int _turns;

    /// <param name="ids">Each after its first read.</param>
    /// <param name="isDue">The merge leaves an id at its first pointer that is not due.</param>
    public EventMerge(IEnumerable<NewEvents> ids, Func<Pointer, bool> isDue)
    {
        _isDue = isDue;
        foreach (var events in ids)
        {
            _held += events.Pointers.Count;
            Enqueue(events);
        }
    }

    /// <summary>The size of each id's first read. Half of the budget is left for the ids with many events.</summary>
    public static int FirstCount(int ids) => ShareOf(MaxPointers / 2, ids);

    /// <returns>Up to <paramref name="count"/> pointers; none at the end.</returns>
    public async Task<List<Pointer>> TakeAsync(int count, CancellationToken stop)
    {
        List<Pointer> taken = [];
        while (taken.Count < count && _heap.TryDequeue(out var events, out _))
        {
            taken.Add(events.Pointers.Dequeue());
            _held--;
            if (events.HasUnread && events.Pointers.Count <= events.LastCount / 2 && _isLow.Add(events)) _low.Add(events);
            if (events is { HasUnread: true, Pointers.Count: 0 }) await RefillAsync(stop).ConfigureAwait(false);
            Enqueue(events);
        }
        return taken;
    }

    private static int ShareOf(int pointers, int ids) => Math.Clamp(pointers / Math.Max(1, ids), MinPerRead, MaxPerRead);

    private void Enqueue(NewEvents events)
    {
        if (events.Pointers.TryPeek(out var next) && _isDue(next)) _heap.Enqueue(events, (next.Ticks, _turns++));
    }

    private async Task RefillAsync(CancellationToken stop)
    {
        var share = ShareOf(MaxPointers - _held, _low.Count);
        _held -= _low.Sum(events => events.Pointers.Count);
        await Concurrently.ForEachAsync(_low, IdsAtOnce, ReadAsync, stop).ConfigureAwait(false);
        _held += _low.Sum(events => events.Pointers.Count);
        _low.Clear();
        _isLow.Clear();

        Task ReadAsync(NewEvents events) => events.ReadAsync(Math.Min(share, 2 * events.LastCount));
    }
}
