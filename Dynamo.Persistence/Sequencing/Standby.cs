using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Watches the sequencer's heartbeats, and runs the sequencer in this process once they stop.</summary>
internal sealed class Standby(IRecords records, IEventFeed feed, int valueBytes)
{
    public static readonly TimeSpan BeatInterval = TimeSpan.FromMilliseconds(400);
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    private readonly EventOrder _order = new(records);
    private readonly SequencerLag _lag = new(records);
    private TimeSpan _seenAt = records.Now;

    // This process's last term, unless it was replaced. It may follow that term without waiting.
    private (long, long)? _ownTerm;
    private string? _expired;
    private volatile Exception? _failure;

    /// <inheritdoc cref="SequencerLag.Value"/>
    public TimeSpan Lag => _lag.Value;

    /// <summary>Why this process has last failed to watch or run the sequencer; null: a sequencer has caught up since.</summary>
    public Exception? Failure => _failure;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var (heartbeat, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
                Observe(heartbeat);
                if (heartbeat is null || heartbeat.Term == _ownTerm || records.Now - _seenAt >= TakeoverAfter)
                    await RunTermAsync(stop).ConfigureAwait(false);
            }
            catch (Exception e) when (e is SequencerReplacedException or WriterConflictException)
            {
                (_ownTerm, _seenAt) = (null, records.Now);
            }
            catch (Exception e)
            {
                if (e.Message != _failure?.Message && !stop.IsCancellationRequested)
                    records.Warn($"the sequencer of events has failed, and will try again: {e.Message}");
                _failure = e;
            }
            await records.PauseAsync(WatchInterval * (0.5 + records.Jitter), stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Observe(SequencerHeartbeat? heartbeat)
    {
        if (_lag.IsNew(heartbeat)) _seenAt = records.Now;
        if (_lag.Observe(heartbeat)) _failure = null;
    }

    private async Task RunTermAsync(CancellationToken stop)
    {
        // A process that cannot follow the feed must not take over.
        await feed.ChangesAsync(DynamoWatch.Now, stop).FirstAsync(stop).ConfigureAwait(false);
        var origin = await feed.OriginAsync().ConfigureAwait(false);
        var term = await Term.BeginAsync(_order, origin, _expired).ConfigureAwait(false);
        _ownTerm = term.Start.Term;
        Observe(await term.BeatAsync().ConfigureAwait(false));

        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var sequencer = new Sequencer(records, feed, term, valueBytes);
        Task[] loops = [sequencer.RunAsync(end.Token), BeatAsync(term, end.Token)];
        var failed = await Task.WhenAny(loops).ConfigureAwait(false);
        end.CancelInline();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isRefused = failed.Exception?.InnerException
            is DynamoException { Code: FailureCodes.CursorExpired or FailureCodes.BadCursor };
        if (isRefused || sequencer.HasBadCheckpoint) _expired = _lag.Seen?.Cursor;
        await failed.ConfigureAwait(false);
    }

    private async Task BeatAsync(Term term, CancellationToken stop)
    {
        while (true)
        {
            await records.PauseAsync(BeatInterval, stop).ConfigureAwait(false);
            Observe(await term.BeatAsync().ConfigureAwait(false));
        }
    }
}
