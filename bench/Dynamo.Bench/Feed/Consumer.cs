using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>Follows a bucket in the background, from its start until it is disposed.</summary>
internal sealed class Consumer : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _stop;
    private readonly Task _running;
    private long _caughtUpPages;

    private Consumer(DynamoClient reader, string bucket, Action<DynamoChange>? observe, CancellationToken cancellation)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pages = reader.WatchAsync(new DynamoWatch(bucket) { From = DynamoWatch.Now }, null, _stop.Token);
        _running = RunAsync(pages, observe);
    }

    /// <summary>Returns once the consumer will see every later write.</summary>
    public static async Task<Consumer> StartAsync(
        DynamoClient reader, string bucket, Action<DynamoChange>? observe, CancellationToken cancellation)
    {
        var consumer = new Consumer(reader, bucket, observe, cancellation);
        await consumer.UntilAsync(() => Interlocked.Read(ref consumer._caughtUpPages) > 0, "catch up");
        return consumer;
    }

    /// <exception cref="BenchException">The condition did not hold in time.</exception>
    public async Task UntilAsync(Func<bool> condition, string goal)
    {
        for (var limit = Task.Delay(MaxWait, _stop.Token); !condition(); await Task.Delay(5, _stop.Token))
        {
            if (_running.IsCompleted) await _running;
            if (limit.IsCompletedSuccessfully)
                throw new BenchException($"a consumer did not {goal} within {MaxWait.TotalMinutes} minutes");
        }
    }

    /// <exception cref="DynamoException">The feed has failed.</exception>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        if (_running.IsFaulted) await _running;
    }

    private async Task RunAsync(IAsyncEnumerable<FeedPage> pages, Action<DynamoChange>? observe)
    {
        await foreach (var page in pages)
        {
            foreach (var change in page.Changes) observe?.Invoke(change);
            if (page.IsCaughtUp) Interlocked.Increment(ref _caughtUpPages);
        }
    }
}
