using Dynamo.Client;
using Dynamo.Core.Wire;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>A pointer at its place in the order.</summary>
internal readonly record struct Placed(long Generation, long Position, Pointer Pointer)
{
    public long Offset => Generation + Position;
}

/// <summary>The stored order of all events: a log of pointers, and the heartbeat of the sequencer that writes it.</summary>
internal sealed class EventOrder(IRecords records)
{
    private const int MaxBatchPointers = 256;

    public EventLog Log { get; } = new(records, "all events", records.Layout with { LogPrefix = Layout.OrderPrefix });

    /// <summary>Divides pointers into batches that fit a value.</summary>
    /// <param name="pointers">In their order.</param>
    /// <param name="generation">The sequencer's generation.</param>
    /// <param name="after">The end of the order.</param>
    /// <param name="valueBytes">The journal's setting.</param>
    public static List<Append> AppendsOf(IEnumerable<Pointer> pointers, long generation, long after, int valueBytes)
    {
        List<Append> appends = [];
        foreach (var some in pointers.Chunk(MaxBatchPointers)) Add(some);
        return appends;

        void Add(Pointer[] some)
        {
            var bytes = new PointerList(generation, some).Encode();
            if (bytes.Length + StoredValue.HeaderBytes > valueBytes && some.Length > 1)
            {
                Add(some[..(some.Length / 2)]);
                Add(some[(some.Length / 2)..]);
                return;
            }
            appends.Add(new(after + 1, after + some.Length, bytes));
            after += some.Length;
        }
    }

    /// <returns>The heartbeat, or null if no sequencer has run.</returns>
    public async Task<(SequencerHeartbeat? Heartbeat, DynamoContext Context)> GetHeartbeatAsync()
    {
        var key = records.Layout.Heartbeat;
        var got = await records.GetAsync(key).ConfigureAwait(false);
        var siblings = StoredValue.DecodeAll(key, got, SequencerHeartbeat.Decode);
        return (siblings.MaxBy(heartbeat => (heartbeat.Term, heartbeat.Beat)), got.Context);
    }

    public Task PutHeartbeatAsync(SequencerHeartbeat heartbeat, DynamoContext context) =>
        records.PutAsync(records.Layout.Heartbeat, heartbeat.Encode(), context);

    /// <summary>The pointers up to a confirmed position, page by page.</summary>
    public IAsyncEnumerable<Placed[]> ReadAsync(ReplayStart wanted, long to, Confirmed? confirmed = null) =>
        Log.ReplayAsync(wanted, to, confirmed).Select(page => page.Batches.SelectMany(PlacedIn)
            .Where(placed => placed.Position >= page.From && placed.Position <= to).ToArray());

    /// <summary>The pointer at a confirmed position.</summary>
    public async Task<Placed> AtAsync(long position)
    {
        var pages = await ReadAsync(new(position), position).ToListAsync().ConfigureAwait(false);
        return pages.SelectMany(page => page).Single();
    }

    /// <summary>The position of an offset, if the order has it up to a confirmed end.</summary>
    public async Task<long?> PositionOfAsync(long offset, long end)
    {
        var (low, high, probe) = (1L, end, end);
        while (low <= high)
        {
            var placed = await AtAsync(probe).ConfigureAwait(false);
            if (placed.Offset == offset) return probe;
            if (placed.Offset < offset) low = probe + 1;
            else high = probe - 1;
            var ifSameGeneration = offset - placed.Generation;
            probe = low <= ifSameGeneration && ifSameGeneration <= high ? ifSameGeneration : (low + high) / 2;
        }
        return null;
    }

    private static IEnumerable<Placed> PlacedIn(Batch batch)
    {
        try
        {
            var (generation, pointers) = PointerList.Decode(batch.Events);
            if (pointers.Length != batch.Span) throw new MalformedBytesException("it has the wrong number of pointers");
            return pointers.Select((pointer, i) => new Placed(generation, batch.First + i, pointer));
        }
        catch (MalformedBytesException e)
        {
            throw new InvalidDataException($"cannot read position {batch.First} of the order of events: {e.Message}", e);
        }
    }
}
