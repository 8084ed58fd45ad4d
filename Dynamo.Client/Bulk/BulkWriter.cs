using Dynamo.Client.Timing;

namespace Dynamo.Client.Bulk;

/// <summary>How a write of a bulk call has ended.</summary>
/// <param name="Rejection">Null: the write was acknowledged.</param>
/// <param name="IsInDoubt">An earlier attempt has an unknown outcome, and may take effect after later writes.</param>
internal readonly record struct BulkOutcome(DynamoException? Rejection, bool IsInDoubt);

/// <summary>Whether a write of a bulk call has had an attempt with an unknown outcome.</summary>
internal sealed class Doubt
{
    public bool IsRaised { get; private set; }

    public void Raise() => IsRaised = true;
}

/// <summary>
/// The bulk call, for any kind of write: it runs a stream concurrently, but the writes of one key in order, and retries
/// through overloads and outages.
/// </summary>
/// <param name="clock">The client's clock.</param>
/// <param name="describe">A write's key and size. Writes without a key wait for no other.</param>
/// <param name="attempt">Makes one attempt, and raises the doubt in its <see cref="Proxy.LibrarySettings.OnResent"/>.</param>
internal sealed class BulkWriter<T>(
    ClientClock clock, Func<T, (DynamoKey? Key, long Bytes)> describe, Func<T, Doubt, Task> attempt)
{
    private readonly Lock _lock = new();
    private int _rejections;
    private long _lastRejected;
    private volatile DynamoException? _outage;

    /// <summary>The writes that have been read and not yet reported.</summary>
    public required int MaxInFlight { get; init; }

    /// <summary>The client that sends plain writes in pages, and how it tells them. Null: each write goes alone.</summary>
    public (DynamoClient Client, Func<T, BulkWrite?> PlainOf)? Pages { get; init; }

    /// <summary>Rejects a write as it is read, and so in the order of the stream.</summary>
    public Func<T, DynamoException?> Check { get; init; } = _ => null;

    /// <summary>
    /// After so many rejections, nothing that follows them in the stream is sent. The receiver of the reports must then
    /// throw before it takes another write for done.
    /// </summary>
    public int MaxRejections { get; init; } = int.MaxValue;

    public required TimeSpan RetryFor { get; init; }

    /// <summary>The exception that ends the call when a write still fails after <see cref="RetryFor"/>.</summary>
    public Func<T, DynamoException, Exception> GiveUp { get; init; } = (_, error) => error;

    /// <summary>If the stream throws, the writes that it has yielded end first.</summary>
    /// <param name="writes">Read only while there is room for a write.</param>
    /// <param name="report">Receives each write in the order of the stream, also while the stream waits.</param>
    /// <param name="cancellation">Ends the stream and the retries.</param>
    public async Task RunAsync(IAsyncEnumerable<T> writes, Action<T, BulkOutcome> report, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var retry = new Retry(clock, stop.Token) { Limit = RetryFor };
        var pages = Pages is { Client: var client } ? new PageWriter(client) : null;
        var latest = new Dictionary<DynamoKey, (PendingWrite Write, Task<PendingWrite> Task)>();
        var window = new RequestWindow<PendingWrite>(clock, MaxInFlight, Consume);
        var stream = writes.GetAsyncEnumerator(stop.Token);
        var reading = Task.FromResult(true);
        try
        {
            for (var number = 0L; await MoveNextAsync().ConfigureAwait(false); number++)
            {
                var (key, bytes) = describe(stream.Current);
                var write = new PendingWrite(stream.Current, key, bytes, number, retry, stop.Token);
                if (Check(write.Item) is { } rejection) Fail(write, rejection);
                var previous = key is { } known ? latest.GetValueOrDefault(known).Task : null;
                var task = WriteAsync(write, previous, pages);
                if (key is { } started) latest[started] = (write, task);
                await window.AddAsync(task, bytes).ConfigureAwait(false);
            }
            await window.DrainAsync().ConfigureAwait(false);
        }
        catch when ((reading.IsFaulted || reading.IsCanceled) && !cancellation.IsCancellationRequested)
        {
            await window.DrainAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            // No retry may outlive the call, or it could replace the caller's later writes.
            stop.CancelInline();
            await Task.WhenAny(Task.WhenAll(latest.Values.Select(write => write.Task))).ConfigureAwait(false);
            // A stream that ignores the cancellation must not hold up the failure.
            var closing = CloseAsync(stream, reading);
            if (reading.IsCompleted) await closing.ConfigureAwait(false);
        }

        async ValueTask<bool> MoveNextAsync()
        {
            reading = ReadAsync(stream);
            await window.ConsumeUntilAsync(reading).ConfigureAwait(false);
            return await reading.WaitAsync(cancellation).ConfigureAwait(false);
        }

        void Consume(PendingWrite write)
        {
            if (write.Key is { } key && latest[key].Write == write) latest.Remove(key);
            if (write.Outage is { } outage) throw GiveUp(write.Item, outage);
            report(write.Item, new(write.Error, write.Doubt.IsRaised));
        }
    }

    private static async Task<bool> ReadAsync(IAsyncEnumerator<T> stream) =>
        await stream.MoveNextAsync().ConfigureAwait(false);

    private static async Task CloseAsync(IAsyncEnumerator<T> stream, Task reading)
    {
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stream.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<PendingWrite> WriteAsync(PendingWrite write, Task<PendingWrite>? previous, PageWriter? pages)
    {
        // The window awaits that task too, and a second await would continue on the thread pool.
        if (previous is not null) await Task.WhenAny(previous).Unwrap().ConfigureAwait(false);
        if (write.Error is not null) return write;
        var writing = pages is null || write.Key is null
            ? WriteAloneAsync(write)
            : pages.WriteAsync(new Paged(this, write), static paged => paged.WriteAloneAsync());
        await writing.ConfigureAwait(false);
        return write;
    }

    private async Task WriteAloneAsync(PendingWrite write)
    {
        // The call ends at an outage, so no later write of a key may run after it.
        write.Error = _outage;
        if (write.Error is not null || FollowsStop(write)) return;
        try
        {
            await write.Retry.RunAsync(AttemptAsync).ConfigureAwait(false);
        }
        catch (DynamoException e)
        {
            Fail(write, e);
        }

        async Task AttemptAsync()
        {
            try
            {
                await attempt(write.Item, write.Doubt).ConfigureAwait(false);
            }
            catch (DynamoException e) when (e.MayHaveTakenEffect && e.IsTransient)
            {
                write.Doubt.Raise();
                throw;
            }
        }
    }

    private void Fail(PendingWrite write, DynamoException error)
    {
        write.Error = error;
        _outage ??= write.Outage;
        lock (_lock)
        {
            if (error.IsTransient || _rejections == MaxRejections) return;
            _lastRejected = Math.Max(_lastRejected, write.Number);
            _rejections++;
        }
    }

    private bool FollowsStop(PendingWrite write)
    {
        lock (_lock) return _rejections == MaxRejections && write.Number > _lastRejected;
    }

    private sealed class PendingWrite(T item, DynamoKey? key, long bytes, long number, Retry retry, CancellationToken stop)
    {
        public T Item => item;

        public DynamoKey? Key => key;

        public long Bytes => bytes;

        /// <summary>Its place in the stream.</summary>
        public long Number => number;

        public Retry Retry => retry;

        public bool IsCancelled => stop.IsCancellationRequested;

        public DynamoException? Error { get; set; }

        /// <summary>The failure, if it has outlasted all retries.</summary>
        public DynamoException? Outage => Error is { IsTransient: true } ? Error : null;

        public Doubt Doubt { get; } = new();
    }

    private sealed class Paged(BulkWriter<T> writer, PendingWrite write) : PagedWrite(write.Key!.Value, write.Bytes)
    {
        public override bool IsAbandoned => write.IsCancelled || writer._outage is not null || writer.FollowsStop(write);

        public override BulkWrite? Describe() => writer.Pages!.Value.PlainOf(write.Item);

        public override void RaiseDoubt() => write.Doubt.Raise();

        public Task WriteAloneAsync() => writer.WriteAloneAsync(write);
    }
}
