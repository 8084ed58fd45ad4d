using System.Runtime.CompilerServices;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// One run of a query in the order of offsets. It writes nothing, and needs no sequencer in its own process.
/// </summary>
/// <param name="records">The store.</param>
/// <param name="watcher">That of the process.</param>
/// <param name="tag">Null: all events.</param>
/// <param name="whyNoSequencer">Given the heartbeat, the reason why waiting for a sequencer is futile, or null.</param>
internal sealed class OrderQuery(
    IRecords records, OrderWatcher watcher, string? tag, Func<SequencerHeartbeat?, Exception?> whyNoSequencer)
{
    private const int MaxFailedTerms = 3;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly EventOrder _order = new(records);
    private readonly EventLookup _lookup = new(records);
    private OrderReader _reader = new(new EventOrder(records).Log, OrderCuts.None);
    private ReplayStart _wanted = new(1);

    // The reader has the cuts of this generation, and the position is true in it.
    private long _generation;

    // The watcher's generation at that time.
    private long _watched;

    // A generation that has begun since, in which the position may be wrong.
    private long? _newer;

    // The offsets of the last pointer that was read, and of the last one that the consumer knows.
    private long _scanned;
    private long _delivered;

    // A query from the beginning does not report the events that were purged before it began.
    private long _silentTo;

    public SkippedEvents Skipped { get; } = new(records, tag);

    /// <param name="after">Excluded.</param>
    /// <param name="refresh">How often to look for new events; null: end with those that were final at the start.</param>
    /// <param name="stop">Ends the query.</param>
    public async IAsyncEnumerable<(Placed Placed, StoredEvent Event)> RunAsync(
        Offset after, TimeSpan? refresh, [EnumeratorCancellation] CancellationToken stop = default)
    {
        using var watch = watcher.Begin(stop);
        _generation = await AwaitSequencerAsync(watch).ConfigureAwait(false);
        if (refresh is { } interval) watch.Follow(interval);
        else watch.Dispose();
        var end = await StartAsync(after).ConfigureAwait(false);
        try
        {
            while (true)
            {
                var pass = PassAsync(end, stop).GetAsyncEnumerator(stop);
                await using (pass.ConfigureAwait(false))
                {
                    while (await MoveNextAsync(pass, watch).ConfigureAwait(false)) yield return pass.Current;
                }
                if (_newer is null)
                {
                    if (refresh is null) yield break;
                    _wanted = _wanted.After(end?.Highest ?? 0);
                    Skipped.WarnIfDue();
                    end = (await watch.NextAsync().ConfigureAwait(false)).End;
                    _newer = NewerGeneration([]);
                }
                if (_newer is { } generation) end = await ResumeAsync(generation).ConfigureAwait(false);
            }
        }
        finally
        {
            Skipped.Warn();
        }
    }

    private bool Matches(Placed placed) => tag is null || placed.Pointer.Tags.Contains(tag);

    private async IAsyncEnumerable<(Placed Placed, StoredEvent Event)> PassAsync(
        Confirmed? end, [EnumeratorCancellation] CancellationToken stop)
    {
        await foreach (var page in _reader.ReadAsync(_wanted, end?.Highest ?? 0, end).ConfigureAwait(false))
        {
            stop.ThrowIfCancellationRequested();
            _newer = NewerGeneration(page);
            if (_newer is not null) yield break;
            await foreach (var found in EventsOfAsync(page).ConfigureAwait(false)) yield return found;
        }
    }

    // After a restore, the position may be inside a batch or before a hole. A live query then waits for the new generation.
    private async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<(Placed, StoredEvent)> pass, OrderWatcher.Watch watch)
    {
        try
        {
            return await pass.MoveNextAsync().ConfigureAwait(false);
        }
        catch (InvalidDataException) when (watch.Refresh is not null)
        {
            var (heartbeat, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
            if (heartbeat?.Generation == _generation) throw;
            while ((_newer = NewerGeneration([])) is null) await watch.NextAsync().ConfigureAwait(false);
            return false;
        }
    }

    // A pointer may show a new generation before the watcher does.
    private long? NewerGeneration(Placed[] page)
    {
        if (page is [.., var last] && last.Generation > _generation) return last.Generation;
        return watcher.Generation != _watched ? Math.Max(_generation, watcher.Generation) : null;
    }

    private async IAsyncEnumerable<(Placed Placed, StoredEvent Event)> EventsOfAsync(Placed[] page)
    {
        foreach (var chunk in page.Where(Matches).Chunk(EventLookup.ChunkLength))
        {
            (Placed Placed, StoredEvent Event)[] found = [.. await _lookup.FindAsync(chunk, _generation).ConfigureAwait(false)];
            if (found.Length < chunk.Length)
            {
                var skipped = chunk.ExceptBy(found.Select(one => one.Placed.Position), placed => placed.Position);
                foreach (var placed in skipped.Where(placed => placed.Offset > _silentTo)) Skipped.Add(placed);
                Skipped.WarnIfDue();
            }
            foreach (var one in found)
            {
                _delivered = one.Placed.Offset;
                yield return one;
            }
        }
        if (page is [.., var last]) _scanned = last.Offset;
    }

    /// <summary>Waits until every event has an offset that is final now, for as long as some sequencer works on it.</summary>
    /// <returns>The current generation.</returns>
    private async Task<long> AwaitSequencerAsync(OrderWatcher.Watch watch)
    {
        var (first, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
        var last = first;
        var began = records.Now;
        var lastAt = began;
        var failedTerms = 0;
        while (last?.Covers(first) != true)
        {
            if (whyNoSequencer(last) is { } reason) throw reason;
            if (records.Now - lastAt > Timeout)
            {
                throw new DynamoUnavailableException(
                    $"no sequencer has run in the bucket {records.Layout.Bucket} for {Timeout.TotalSeconds} s: "
                    + "start a process whose journal has sequencer = on, or look at its log");
            }
            if (failedTerms >= MaxFailedTerms && records.Now - began > Timeout)
            {
                throw new DynamoUnavailableException(
                    $"the sequencer of the bucket {records.Layout.Bucket} has failed {failedTerms} times without catching "
                    + "up: look at the logs of the processes whose journal has sequencer = on");
            }
            var heartbeat = (await watch.NextAsync().ConfigureAwait(false)).Heartbeat;
            if (heartbeat == last) continue;
            if (last is not null && heartbeat?.Term != last.Term) failedTerms++;
            last = heartbeat;
            lastAt = records.Now;
        }
        return last.Generation;
    }

    private async Task<Confirmed> OpenAsync()
    {
        _reader = await _order.OpenAsync().ConfigureAwait(false);
        return await _order.Log.ConfirmAsync().ConfigureAwait(false);
    }

    private async Task<Confirmed> StartAsync(Offset after)
    {
        _watched = watcher.Generation;
        _generation = Math.Max(_generation, _watched);
        var end = await OpenAsync().ConfigureAwait(false);
        if (after is FromEnd fromEnd)
        {
            var position = await PositionBeforeAsync(fromEnd.Count, end.Highest).ConfigureAwait(false);
            _delivered = await _reader.LastOffsetAsync(position).ConfigureAwait(false);
        }
        else if (after is Sequence { Value: > 0 } saved)
        {
            _delivered = saved.Value;
        }
        else
        {
            _silentTo = _generation + end.Highest;
        }
        _scanned = _delivered;
        await SeekAsync(end).ConfigureAwait(false);
        return end;
    }

    // The order may have been restored or cut, so the query finds its position again.
    private async Task<Confirmed> ResumeAsync(long generation)
    {
        _newer = null;
        _watched = watcher.Generation;
        _generation = Math.Max(generation, _watched);
        var end = await OpenAsync().ConfigureAwait(false);
        await SeekAsync(end).ConfigureAwait(false);
        return end;
    }

    private async Task SeekAsync(Confirmed end)
    {
        // A page may have failed after some of its events were delivered.
        _scanned = Math.Max(_scanned, _delivered);
        var position = await _reader.PositionOfAsync(_scanned, end.Highest).ConfigureAwait(false);
        if (position is null && _scanned != _delivered)
        {
            // Only pointers are lost that the consumer has not seen.
            _scanned = _delivered;
            position = await _reader.PositionOfAsync(_scanned, end.Highest).ConfigureAwait(false);
        }
        _wanted = position is { } found ? new(found + 1) : throw new DynamoCursorExpiredException(
            $"the bucket {records.Layout.Bucket} has no offset {_delivered}: it is of another journal, or was lost in a "
            + "restore or with a site. Build the projection again from NoOffset");
    }

    private async Task<long> PositionBeforeAsync(int count, long end)
    {
        const int window = 4096;
        for (; end > 0; end -= window)
        {
            var pages = _reader.ReadAsync(new(Math.Max(1, end - window + 1)), end);
            var matches = await pages.SelectMany(page => page.Where(Matches)).ToListAsync().ConfigureAwait(false);
            if (matches.Count >= count) return matches[^count].Position - 1;
            count -= matches.Count;
        }
        return 0;
    }
}
