using Dynamo.Client.Leases;
using Dynamo.Client.Timing;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Processors;

/// <summary>Runs a handler over a feed under a lease (docs/decisions/feeds-and-indexes.md#processors).</summary>
internal sealed class FeedProcessor<T>(
    DynamoBucket<T> source, string name, IFeedHandler<T> handler, FeedProcessorOptions options, ProcessorHealth health, ILogger log)
{
    private const string CursorItem = "cursor";

    // An instance that waits for the lease reads the lag this often.
    private static readonly TimeSpan StandbyInterval = TimeSpan.FromSeconds(5);

    private readonly ClientClock _clock = source.Client.Clock;

    private readonly DynamoCollection<Checkpoint> _items = source.Client
        .Bucket(options.LeaseBucket, DynamoCodec.Document<Checkpoint>(), Checkpoint.Resolver)
        .RequireLinearizable()
        .Collection($"{source.Name}/{name}");

    // Since the last saved cursor.
    private long _failures;

    // The scope of the last saved cursor that the feed has accepted with this instance's prefix.
    private ulong? _acceptedScope;

    /// <summary>Ends only by its cancellation, and then without an exception.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await RetryForeverAsync(stop).ConfigureAwait(false);
        }
        // Many drivers report a cancelled call by an exception of their own.
        catch (Exception e) when (stop.IsCancellationRequested)
        {
            if (e is not OperationCanceledException) log.LogInformation(e, "Feed processor {Name} stops: {Reason}", name, e.Message);
        }
    }

    private static DynamoUnavailableException Lost() => new("it could not renew its lease in time");

    private static DynamoLease Held(DynamoLease lease) => lease.IsHeld ? lease : throw Lost();

    // A failure that gets here has released the lease, because another instance may do better.
    private async Task RetryForeverAsync(CancellationToken stop)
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
                Report(e);
                await retry.BackOffAsync(++_failures).ConfigureAwait(false);
            }
        }
    }

    private void Report(Exception failure)
    {
        health.Fails(failure.Message);
        log.LogWarning(failure is DynamoException ? null : failure, "Feed processor {Name} retries: {Reason}", name, failure.Message);
    }

    private async Task RunOrWaitAsync(TimeSpan waitFor, CancellationToken stop)
    {
        var lease = await source.Client.TakeLeaseAsync(options.LeaseBucket, _items.Key, waitFor, options.LeaseTtl, stop)
            .ConfigureAwait(false);
        if (lease is null)
        {
            await ObserveHolderAsync(stop).ConfigureAwait(false);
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

    private async Task ObserveHolderAsync(CancellationToken stop)
    {
        var saved = (await _items.GetAsync(CursorItem, RequestSettings.Permanent, stop).ConfigureAwait(false)).Value;
        if (saved is null || await FitsPrefixAsync(saved.Cursor, stop).ConfigureAwait(false))
        {
            health.Waits(saved?.CaughtUp);
            return;
        }
        health.Resumes(saved.CaughtUp);
        Report(new DynamoBadRequestException(
            $"another instance runs it with another prefix than '{options.Prefix}', so this one gets no changes: "
            + "give each prefix a processor name of its own"));
    }

    // A cursor has only a hash of its prefix, which the feed checks as it starts.
    private async Task<bool> FitsPrefixAsync(string cursor, CancellationToken stop)
    {
        var scope = FeedCursor.Parse(cursor)?.Scope;
        if (scope is null || scope == _acceptedScope) return true;
        try
        {
            await source.WatchAsync(cursor, options.Prefix, cancellation: stop).AnyAsync(stop).ConfigureAwait(false);
        }
        catch (DynamoException e) when (e.Code == FailureCodes.BadCursor)
        {
            return false;
        }
        _acceptedScope = scope;
        return true;
    }

    private async Task FollowAsync(DynamoLease lease, CancellationToken stop)
    {
        // This first write defeats the saves of all earlier holders.
        var first = new Checkpoint(lease.Fence, DynamoWatch.Beginning, _clock.UtcNow);
        var saved = await SaveAsync(_ => lease.HasTimeLeft, last => (last ?? first) with { Fence = lease.Fence }, stop)
            .ConfigureAwait(false);
        health.Resumes(saved.CaughtUp);
        if (_failures == 0) log.LogInformation("Feed processor {Name} runs in this instance", name);
        var pages = source.WatchAsync(saved.Cursor, options.Prefix, cancellation: stop).GetAsyncEnumerator(stop);
        await using var closing = pages.ConfigureAwait(false);
        while (await ReadPageAsync().ConfigureAwait(false))
        {
            var page = pages.Current;
            var next = saved with { Cursor = page.Cursor, CaughtUp = page.IsCaughtUp ? _clock.UtcNow : saved.CaughtUp };
            if (saved.Cursor == DynamoWatch.Beginning)
            {
                log.LogInformation("Feed processor {Name} starts over, and reads the whole bucket {Bucket}", name, source.Name);
                await handler.StartOverAsync(Held(lease), stop).ConfigureAwait(false);
            }
            await DeliverAsync(page.Changes, lease, stop).ConfigureAwait(false);
            // A handler that has seen the loss of the lease may have returned early.
            if (!lease.IsHeld) throw Lost();
            saved = await SaveAsync(IsUnchanged, _ => next, stop).ConfigureAwait(false);
            health.Runs(saved.CaughtUp);
            _failures = 0;
        }

        // The handler is not called in here, because its own feeds fail with the same codes.
        async Task<bool> ReadPageAsync()
        {
            try
            {
                return await pages.MoveNextAsync().ConfigureAwait(false);
            }
            catch (DynamoException e) when (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor)
            {
                // Before the handler discards anything, so that no successor resumes at the old cursor.
                await SaveAsync(IsUnchanged, _ => saved with { Cursor = DynamoWatch.Beginning }, stop).ConfigureAwait(false);
                throw;
            }
        }

        // Siblings resolve to the beginning, at which only a new start of the feed may go on.
        bool IsUnchanged(Checkpoint? stored) =>
            stored?.Fence == lease.Fence && (stored.Cursor != DynamoWatch.Beginning || saved.Cursor == DynamoWatch.Beginning);
    }

    /// <summary>
    /// Gives a page to the handler. Each failure halves the size of the calls, down to one change. It throws once one
    /// change has failed for the lease's TTL.
    /// </summary>
    private async Task DeliverAsync(IReadOnlyList<VersionedChange<T>> changes, DynamoLease lease, CancellationToken stop)
    {
        var retry = new Retry(_clock, stop);
        var delivered = 0;
        var size = changes.Count;
        var failuresInRow = 0;
        TimeSpan? giveUpAt = null;
        while (delivered < changes.Count)
        {
            VersionedChange<T>[] part = [.. changes.Skip(delivered).Take(size)];
            try
            {
                await handler.HandleAsync(part, Held(lease), stop).ConfigureAwait(false);
                delivered += part.Length;
                failuresInRow = 0;
                giveUpAt = null;
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                if (part.Length == 1) giveUpAt ??= _clock.Now + options.LeaseTtl;
                if (giveUpAt is { } end && _clock.Now >= end) throw;
                size = (part.Length + 1) / 2;
                Report(e);
                await retry.BackOffAsync(++failuresInRow).ConfigureAwait(false);
            }
        }
    }

    private async Task<Checkpoint> SaveAsync(Func<Checkpoint?, bool> condition, Func<Checkpoint?, Checkpoint> next, CancellationToken stop)
    {
        var retry = new Retry(_clock, stop) { Limit = options.LeaseTtl };
        var update = await retry
            .RunAsync(() => _items.UpdateIfAsync(CursorItem, condition, next, RequestSettings.Permanent, cancellation: stop))
            .ConfigureAwait(false);
        if (update.IsWritten) return update.Current.Value!;
        if (update.Current.Siblings > 1) throw new DynamoUnavailableException("a joined disk has brought a second cursor");
        throw update.Current.IsFound ? Lost() : new("its cursor was deleted");
    }
}
