using System.Runtime.CompilerServices;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Reads events in the order of their offsets. It writes nothing, and needs no sequencer in its own process.</summary>
/// <param name="records">The store.</param>
/// <param name="tag">Null: all events.</param>
/// <param name="whyNoSequencer">Given the heartbeat, the reason why waiting for a sequencer is futile, or null.</param>
internal sealed class OrderQuery(IRecords records, string? tag, Func<SequencerHeartbeat?, Exception?> whyNoSequencer)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly EventOrder _order = new(records);
    private readonly EventLookup _lookup = new(records);

    /// <param name="after">Excluded.</param>
    /// <param name="refresh">How often to look for new events; null: end with those that were final at the start.</param>
    /// <param name="stop">Ends the query.</param>
    public async IAsyncEnumerable<(Placed Placed, StoredEvent Event)> RunAsync(
        Offset after, TimeSpan? refresh, [EnumeratorCancellation] CancellationToken stop = default)
    {
        var generation = await AwaitSequencerAsync(stop).ConfigureAwait(false);
        var wanted = new ReplayStart(1 + await PositionOfAsync(after).ConfigureAwait(false)) { IsPoll = true };
        while (true)
        {
            var confirmed = await _order.Log.ConfirmAsync(wanted).ConfigureAwait(false);
            await foreach (var page in _order.ReadAsync(wanted, confirmed.Highest, confirmed).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                foreach (var chunk in page.Where(Matches).Chunk(EventLookup.ChunkLength))
                    foreach (var found in await _lookup.FindAsync(chunk, generation).ConfigureAwait(false)) yield return found;
            }
            if (refresh is not { } pause) yield break;
            wanted = wanted.After(confirmed.Highest);
            await records.PauseAsync(pause, stop).ConfigureAwait(false);
        }
    }

    private bool Matches(Placed placed) => tag is null || placed.Pointer.Tags.Contains(tag);

    /// <summary>Waits until every event has an offset that is final now, for as long as some sequencer lives.</summary>
    /// <returns>The current generation.</returns>
    private async Task<long> AwaitSequencerAsync(CancellationToken stop)
    {
        var (first, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
        var (last, lastAt) = (first, records.Now);
        while (last?.Covers(first) != true)
        {
            if (whyNoSequencer(last) is { } reason) throw reason;
            if (records.Now - lastAt > Patience)
            {
                throw new DynamoUnavailableException(
                    $"no sequencer has run in the bucket {records.Layout.Bucket} for {Patience.TotalSeconds} s: "
                    + "start a process whose journal has sequencer = on, or look at its log");
            }
            await records.PauseAsync(Standby.BeatInterval / 4, stop).ConfigureAwait(false);
            var (heartbeat, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
            if (heartbeat != last) (last, lastAt) = (heartbeat, records.Now);
        }
        return last.Generation;
    }

    private async Task<long> PositionOfAsync(Offset offset)
    {
        if (offset is NoOffset or Sequence { Value: 0 }) return 0;
        var end = (await _order.Log.ConfirmAsync().ConfigureAwait(false)).Highest;
        if (offset is FromEnd last) return await PositionBeforeAsync(last.Count, end).ConfigureAwait(false);

        var value = ((Sequence)offset).Value;
        if (await _order.PositionOfAsync(value, end).ConfigureAwait(false) is { } position) return position;
        throw new DynamoCursorExpiredException(
            $"the bucket {records.Layout.Bucket} has no offset {value}: it is of another journal, or later than the "
            + "backup that was restored. Build the projection again from NoOffset");
    }

    private async Task<long> PositionBeforeAsync(int count, long end)
    {
        const int window = 4096;
        for (; end > 0; end -= window)
        {
            var pages = _order.ReadAsync(new(Math.Max(1, end - window + 1)), end);
            var matches = await pages.SelectMany(page => page.Where(Matches)).ToListAsync().ConfigureAwait(false);
            if (matches.Count >= count) return matches[^count].Position - 1;
            count -= matches.Count;
        }
        return 0;
    }
}
