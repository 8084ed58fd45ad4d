using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// One run of a sequencer: its epoch as the writer of the order, and its heartbeats. The epoch fences former sequencers,
/// so heartbeats only keep standbys from taking over. Thread-safe, except for the writer.
/// </summary>
internal sealed class Term
{
    private readonly IRecords _records;
    private readonly Lock _lock = new();
    private SequencerHeartbeat _next;
    private TimeSpan _coveredAt;
    private long _storedBeat;

    private Term(EventOrder order, Writer writer, long end, SequencerHeartbeat start)
    {
        _records = order.Log.Records;
        Order = order;
        Writer = writer;
        End = end;
        Start = _next = start;
    }

    public EventOrder Order { get; }

    public Writer Writer { get; }

    /// <summary>The end of the order when the term began.</summary>
    public long End { get; }

    /// <summary>The term's generation and epoch, and the checkpoint from which it starts.</summary>
    public SequencerHeartbeat Start { get; }

    public long StoredBeat => Volatile.Read(ref _storedBeat);

    /// <summary>Replaces the sequencer, if there is one.</summary>
    /// <param name="order">The order.</param>
    /// <param name="origin">The bucket's <see cref="SequencerHeartbeat.Origin"/>.</param>
    /// <param name="expired">The cursor of a checkpoint from which no term can start, or null.</param>
    public static async Task<Term> BeginAsync(EventOrder order, ulong origin, string? expired)
    {
        var (stored, end, _) = await order.Log.ConfirmAsync().ConfigureAwait(false);
        var writer = new Writer(order.Log, end, stored);
        var epoch = await writer.ClaimAsync().ConfigureAwait(false);
        var (last, _) = await order.GetHeartbeatAsync().ConfigureAwait(false);
        if ((await order.Log.GetHeadAsync().ConfigureAwait(false)).Head.Claim.Epoch != epoch)
            throw new SequencerReplacedException();

        var start = new SequencerHeartbeat { Epoch = epoch, Origin = origin };
        // A heartbeat that is ahead of the order has come from a backup.
        var isRestored = last is not null && (last.Origin != origin || last.Epoch >= epoch || last.Position > end);
        if (last is { Cursor: not "" } && last.Cursor != expired && !isRestored)
        {
            start = start with { Generation = last.Generation, Position = last.Position, Cursor = last.Cursor };
            return new(order, writer, end, start);
        }

        var ofOrder = await order.LastGenerationAsync(stored.Head, end).ConfigureAwait(false);
        var generation = Generations.After(Math.Max(ofOrder, last?.Generation ?? 0), order.Log.Records.UtcTicks);
        return new(order, writer, end, start with { Generation = generation });
    }

    /// <summary>Notes that every event has an offset that was final at a moment.</summary>
    public void Cover(ReadStart moment)
    {
        lock (_lock) (_next, _coveredAt) = (_next with { Covered = moment.Beat }, moment.Time);
    }

    public void Checkpoint(long position, string cursor)
    {
        lock (_lock) _next = _next with { Position = position, Cursor = cursor };
    }

    /// <summary>Stores the next heartbeat. Calls must not overlap.</summary>
    /// <exception cref="SequencerReplacedException">A later term has begun.</exception>
    public async Task<SequencerHeartbeat> BeatAsync()
    {
        var (stored, context) = await Order.GetHeartbeatAsync().ConfigureAwait(false);
        if (stored?.Term.CompareTo(Start.Term) > 0) throw new SequencerReplacedException();
        SequencerHeartbeat heartbeat;
        lock (_lock)
        {
            var lag = _next.Covered == 0 ? TimeSpan.Zero : _records.Now - _coveredAt;
            heartbeat = _next with { Beat = _storedBeat + 1, LagMs = (long)lag.TotalMilliseconds };
        }
        await Order.PutHeartbeatAsync(heartbeat, context).ConfigureAwait(false);
        Volatile.Write(ref _storedBeat, heartbeat.Beat);
        return heartbeat;
    }
}
