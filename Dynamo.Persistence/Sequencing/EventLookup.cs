using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Finds the events that pointers name.</summary>
internal sealed class EventLookup(IRecords records)
{
    /// <summary>The pointers to pass at once. Their events are held in memory.</summary>
    public const int ChunkLength = 256;

    /// <summary>Leaves out purged events, and those of earlier generations that a restore has lost.</summary>
    /// <exception cref="InvalidDataException">The store has lost an event of the current generation.</exception>
    public async Task<IEnumerable<(Placed Placed, StoredEvent Event)>> FindAsync(Placed[] chunk, long generation)
    {
        var batches = chunk.Where(placed => placed.Generation >= generation).Select(placed => placed.Pointer)
            .DistinctBy(pointer => (pointer.Id, pointer.First, pointer.Epoch));
        Dictionary<EventName, StoredEvent> found = [];
        Add(await Concurrently.MapAsync(batches, Records.Window, (first, _) => GetAsync(first), default).ConfigureAwait(false));

        // An item that a backup has caught may not be part of its log, so only a replay decides for earlier generations.
        Placed[][] rest =
        [
            .. from placed in chunk
               where placed.Generation < generation || !found.ContainsKey(EventName.Of(placed.Pointer))
               group placed by placed.Pointer.Id into ofId
               select ofId.ToArray(),
        ];
        Add(await Concurrently.MapAsync(rest, Records.Window, (ofId, _) => ReplayAsync(ofId, generation), default)
            .ConfigureAwait(false));
        return
            from placed in chunk
            let name = EventName.Of(placed.Pointer)
            where found.ContainsKey(name)
            select (placed, found[name]);

        void Add(IEnumerable<Dictionary<EventName, StoredEvent>> results)
        {
            foreach (var (name, stored) in results.SelectMany(events => events)) found[name] = stored;
        }
    }

    private static void Collect(Dictionary<EventName, StoredEvent> events, string id, Batch batch, long from)
    {
        foreach (var stored in EventList.Of(id, batch).Events.Where(stored => stored.SequenceNr >= from))
            events[new(id, batch.Epoch, stored.SequenceNr, stored.Ticks)] = stored;
    }

    // The sequencer has confirmed the batch.
    private async Task<Dictionary<EventName, StoredEvent>> GetAsync(Pointer pointer)
    {
        var key = records.Layout.KeyOf(pointer.Id, pointer.First, pointer.Epoch);
        var got = await records.GetAsync(key).ConfigureAwait(false);
        Dictionary<EventName, StoredEvent> events = [];
        if (got.Values.Count > 0) Collect(events, pointer.Id, EventLog.BatchOf(new(key, got)), pointer.First);
        return events;
    }

    private async Task<Dictionary<EventName, StoredEvent>> ReplayAsync(Placed[] ofId, long generation)
    {
        Pointer[] pointers = [.. ofId.Select(placed => placed.Pointer)];
        var log = new EventLog(records, pointers[0].Id);
        var wanted = new ReplayStart(pointers.Min(pointer => pointer.SequenceNr)) { IncludesHidden = true };
        var confirmed = await log.ConfirmAsync(wanted).ConfigureAwait(false);
        var to = Math.Min(confirmed.Highest, pointers.Max(pointer => pointer.SequenceNr));
        Dictionary<EventName, StoredEvent> replayed = [];
        Dictionary<EventName, StoredEvent> named = [];
        await foreach (var page in log.ReplayWhatIsLeftAsync(wanted, to, confirmed).ConfigureAwait(false))
        {
            foreach (var batch in page.Batches) Collect(replayed, log.Id, batch, page.From);
            foreach (var name in pointers.Select(EventName.Of).Where(replayed.ContainsKey)) named[name] = replayed[name];
            replayed.Clear();
        }
        var lost = ofId.Where(placed => placed.Generation >= generation && !named.ContainsKey(EventName.Of(placed.Pointer)))
            .Select(placed => placed.Pointer.SequenceNr).DefaultIfEmpty().Max();
        if (lost > 0 && lost > (await log.GetHeadAsync().ConfigureAwait(false)).Head.Floor) throw log.Missing(lost);
        return named;
    }

    private readonly record struct EventName(string Id, long Epoch, long SequenceNr, long Ticks)
    {
        public static EventName Of(Pointer pointer) => new(pointer.Id, pointer.Epoch, pointer.SequenceNr, pointer.Ticks);
    }
}
