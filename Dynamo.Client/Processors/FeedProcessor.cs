using Dynamo.Client.Leases;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Processors;

/// <summary>The item "cursor" of a processor's lease.</summary>
/// <param name="Fence">That of the holder that may replace it.</param>
/// <param name="Cursor">The handler has applied every page up to here.</param>
/// <param name="CaughtUp">When the last page arrived that was caught up, or else when the processor first ran.</param>
internal sealed record Checkpoint(long Fence, string Cursor, DateTimeOffset CaughtUp);

/// <summary>Runs a handler over a feed under a lease (docs/decisions/feed.md#processors).</summary>
internal sealed class FeedProcessor<T>(
    DynamoBucket<T> source, string name, IFeedHandler<T> handler, FeedProcessorOptions options, ProcessorHealth health, ILogger log)
{
    private const string CursorItem = "cursor";

    // An instance that waits for the lease reads the lag this often.
    private static readonly TimeSpan StandbyInterval = TimeSpan.FromSeconds(5);

    private readonly ClientClock _clock = ClientClock.Of(source.Client);

    private readonly DynamoCollection<Checkpoint> _items = source.Client
        .Bucket(options.LeaseBucket, DynamoCodec.Document<Checkpoint>()).RequireLinearizable().Collection($"{source.Name}/{name}");

    // Since the last saved cursor.
    private long _failures;

    /// <summary>Ends only by its cancellation. A failure gives the lease up, because another instance may do better.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var retry = new Retry(_clock, stop);
        for (var waitFor = TimeSpan.Zero; ; waitFor = StandbyInterval)
        {
            try
            {
                await RunOrWaitAsync(waitFor, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                health.Fails(e.Message);
                log.LogWarning(e is DynamoException ? null : e, "Feed processor {Name} retries: {Reason}", name, e.Message);
                await retry.BackOffAsync(++_failures).ConfigureAwait(false);
            }
        }
    }

    private static DynamoUnavailableException Lost() => new("it could not renew its lease in time");

    private static DynamoLease Held(DynamoLease lease) => lease.IsHeld ? lease : throw Lost();

    private async Task RunOrWaitAsync(TimeSpan waitFor, CancellationToken stop)
    {
        var lease = await source.Client.TakeLeaseAsync(options.LeaseBucket, _items.Key, waitFor, options.LeaseTtl, stop)
            .ConfigureAwait(false);
        if (lease is null)
        {
            var saved = await _items.GetAsync(CursorItem, RequestSettings.Permanent, stop).ConfigureAwait(false);
            health.Waits(saved.Value?.CaughtUp);
            return;
        }
        await using var release = lease.ConfigureAwait(false);
        using var whileHeld = CancellationTokenSource.CreateLinkedTokenSource(stop, lease.Lost);
        try
        {
            await FollowAsync(lease, whileHeld.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (lease.Lost.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            throw Lost();
        }
    }

    private async Task FollowAsync(DynamoLease lease, CancellationToken stop)
    {
        // This first write defeats the saves of all earlier holders.
        var first = new Checkpoint(lease.Fence, DynamoWatch.Beginning, _clock.UtcNow);
        var saved = await SaveAsync(_ => lease.IsHeld, last => (last ?? first) with { Fence = lease.Fence }, stop).ConfigureAwait(false);
        health.Resumes(saved.CaughtUp);
        if (_failures == 0) log.LogInformation("Feed processor {Name} runs in this instance", name);
        try
        {
            await foreach (var page in source.WatchAsync(saved.Cursor, options.Prefix, cancellation: stop).ConfigureAwait(false))
            {
                var next = saved with { Cursor = page.Cursor, CaughtUp = page.IsCaughtUp ? _clock.UtcNow : saved.CaughtUp };
                if (saved.Cursor == DynamoWatch.Beginning)
                {
                    log.LogInformation("Feed processor {Name} starts over, and reads the whole bucket {Bucket}", name, source.Name);
                    await handler.StartOverAsync(Held(lease), stop).ConfigureAwait(false);
                }
                if (page.Changes.Count > 0) await handler.HandleAsync(page.Changes, Held(lease), stop).ConfigureAwait(false);
                saved = await SaveAsync(IsOwn, _ => next, stop).ConfigureAwait(false);
                health.Runs(saved.CaughtUp);
                _failures = 0;
            }
        }
        catch (DynamoException e) when (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor)
        {
            // Before the handler discards anything, so that no successor resumes at the old cursor.
            await SaveAsync(IsOwn, _ => saved with { Cursor = DynamoWatch.Beginning }, stop).ConfigureAwait(false);
            throw;
        }

        bool IsOwn(Checkpoint? stored) => stored?.Fence == lease.Fence;
    }

    private async Task<Checkpoint> SaveAsync(Func<Checkpoint?, bool> condition, Func<Checkpoint?, Checkpoint> next, CancellationToken stop)
    {
        var retry = new Retry(_clock, stop) { Limit = options.LeaseTtl };
        var update = await retry
            .RunAsync(() => _items.UpdateIfAsync(CursorItem, condition, next, RequestSettings.Permanent, cancellation: stop))
            .ConfigureAwait(false);
        if (update.IsWritten) return update.Current.Value!;
        throw update.Current.IsFound ? Lost() : new("its cursor was deleted");
    }
}
