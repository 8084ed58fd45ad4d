namespace Dynamo.Client;

/// <summary>
/// The bulk call, for any kind of write: it runs a stream concurrently, but the writes of one key in order, and retries
/// through overloads and outages.
/// </summary>
/// <param name="describe">A write's key and size. Writes without a key wait for no other.</param>
/// <param name="attempt">Makes one attempt at a write.</param>
internal sealed class BulkWriter<T>(Func<T, (DynamoKey? Key, long Bytes)> describe, Func<T, Task> attempt)
{
    public required int MaxInFlight { get; init; }

    public required TimeSpan RetryFor { get; init; }

    /// <inheritdoc cref="RequestWindow{T}.Yields"/>
    public bool Yields { get; init; } = true;

    /// <summary>If the stream throws, the writes that it has yielded end first.</summary>
    /// <param name="writes">Read only while there is room for a write.</param>
    /// <param name="report">
    /// Receives each write with its failure, in the order of the stream. It must throw if the failure is transient,
    /// since the key's later writes were skipped then.
    /// </param>
    /// <param name="cancellation">Ends the stream and the retries.</param>
    public async Task RunAsync(
        IAsyncEnumerable<T> writes, Action<T, DynamoException?> report, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (retry, added, isReading) = (new Retry(RetryFor, stop.Token), 0L, true);
        var latest = new Dictionary<DynamoKey, (long Number, Task<Outcome> Task)>();
        var window = new RequestWindow<Outcome>(MaxInFlight, Consume) { Yields = Yields };
        try
        {
            await foreach (var write in writes.WithCancellation(cancellation).ConfigureAwait(false))
            {
                isReading = false;
                var (key, bytes) = describe(write);
                var previous = key is { } known ? latest.GetValueOrDefault(known).Task : null;
                var task = WriteAsync(new(write, key, ++added), previous, retry);
                if (key is { } started) latest[started] = (added, task);
                await window.AddAsync(task, bytes).ConfigureAwait(false);
                isReading = true;
            }
            isReading = false;
            await window.DrainAsync().ConfigureAwait(false);
        }
        catch when (isReading && !cancellation.IsCancellationRequested)
        {
            await window.DrainAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            // No retry may outlive the call, or it could replace the caller's later writes.
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAny(Task.WhenAll(latest.Values.Select(write => write.Task))).ConfigureAwait(false);
        }

        void Consume(Outcome outcome)
        {
            if (outcome.Key is { } key && latest[key].Number == outcome.Number) latest.Remove(key);
            report(outcome.Write, outcome.Error);
        }
    }

    private async Task<Outcome> WriteAsync(Outcome outcome, Task<Outcome>? previous, Retry retry)
    {
        // The window awaits that task too, and a second await would continue on the thread pool.
        var before = previous is null ? null : await Task.WhenAny(previous).Unwrap().ConfigureAwait(false);
        // A write that has failed in doubt could still overtake this one.
        if (before?.Error is { } doubt && Retry.IsTransient(doubt)) return outcome with { Error = doubt };
        try
        {
            return await retry.RunAsync(async () =>
            {
                await attempt(outcome.Write).ConfigureAwait(false);
                return outcome;
            }).ConfigureAwait(false);
        }
        catch (DynamoException e)
        {
            return outcome with { Error = e };
        }
    }

    private sealed record Outcome(T Write, DynamoKey? Key, long Number, DynamoException? Error = null);
}
