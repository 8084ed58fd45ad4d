using Dynamo.Client;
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

    /// <summary>Makes the running sequencer yield, and the next one start a generation.</summary>
    public async Task RequestGenerationAsync()
    {
        var (last, context) = await GetHeartbeatAsync().ConfigureAwait(false);
        if (last is null) return;
        var wasRetired = await IsRetiredAsync(last).ConfigureAwait(false);
        // It is later than every term of the current generation, and has no cursor to resume from.
        var request = new SequencerHeartbeat { Generation = last.Generation + 1 };
        await PutHeartbeatAsync(request, context).ConfigureAwait(false);
        if (wasRetired) await records.OverwriteAsync(records.Layout.RetiredOrder, request.Encode()).ConfigureAwait(false);
    }

    /// <summary>Retires the order until the next heartbeat.</summary>
    /// <exception cref="InvalidOperationException">A sequencer is running.</exception>
    public async Task RetireAsync(CancellationToken cancellation)
    {
        var (before, _) = await GetHeartbeatAsync().ConfigureAwait(false);
        await records.PauseAsync(Standby.TakeoverAfter, cancellation).ConfigureAwait(false);
        var (last, _) = await GetHeartbeatAsync().ConfigureAwait(false);
        if (last != before)
        {
            throw new InvalidOperationException(
                $"a sequencer runs in the bucket {records.Layout.Bucket}: set sequencer = off in all processes first");
        }
        if (last is not null) await records.OverwriteAsync(records.Layout.RetiredOrder, last.Encode()).ConfigureAwait(false);
    }

    public async Task<bool> IsRetiredAsync(SequencerHeartbeat? last)
    {
        var key = records.Layout.RetiredOrder;
        var got = await records.GetAsync(key).ConfigureAwait(false);
        return StoredValue.DecodeAll(key, got, SequencerHeartbeat.Decode).Any(retired => retired == last);
    }

    public async Task<(OrderCuts Cuts, DynamoContext Context)> GetCutsAsync()
    {
        var key = records.Layout.Cuts;
        var got = await records.GetAsync(key).ConfigureAwait(false);
        var latest = StoredValue.DecodeAll(key, got, OrderCuts.Decode).MaxBy(cuts => cuts.Generation);
        return (latest ?? OrderCuts.None, got.Context);
    }

    /// <summary>A reader with the current cuts.</summary>
    public async Task<OrderReader> OpenAsync() => new(Log, (await GetCutsAsync().ConfigureAwait(false)).Cuts);

    /// <summary>The latest generation in the cuts and in the last pointers. The end itself may be in a hole.</summary>
    public async Task<long> LastGenerationAsync(Head head, long end)
    {
        var generation = (await GetCutsAsync().ConfigureAwait(false)).Cuts.Generation;
        await foreach (var (items, _) in Log.ScanAsync(1, end, descending: true).ConfigureAwait(false))
        {
            foreach (var batch in items.Select(EventLog.BatchOf))
            {
                generation = Math.Max(generation, OrderReader.PlacedIn(batch).First().Generation);
                if (batch.First <= head.EarliestStartOf(end)) return generation;
            }
        }
        return generation;
    }
}
