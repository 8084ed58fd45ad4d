using System.Collections.Concurrent;
using System.Diagnostics;

namespace Dynamo.Bench.Feed;

/// <summary>The time from a write's acknowledgement to its event, under inserts at a fixed rate.</summary>
internal sealed class FeedLatency(FeedBench bench)
{
    private const string Bucket = "steady";

    // The Stopwatch timestamp of each key's first event, by the key's number.
    private readonly ConcurrentDictionary<int, TaskCompletionSource<long>> _seenAt = [];

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Bucket);
        await using var consumer = await bench.FollowAsync(
            Bucket, change => SeenAt(SeenKeys.NumberOf(change.Key)).TrySetResult(Stopwatch.GetTimestamp()));
        // Each put inserts a new key, so the feed cannot merge changes.
        var delays = bench.MeasureDelaysAsync(async key =>
        {
            await bench.InsertAsync(Bucket, key);
            var acknowledgedAt = Stopwatch.GetTimestamp();
            var seenAt = await SeenAt(key).Task.WaitAsync(Consumer.MaxWait, bench.Cancellation);
            // An event may overtake the acknowledgement.
            return Stopwatch.GetElapsedTime(acknowledgedAt, Math.Max(acknowledgedAt, seenAt));
        });
        Console.WriteLine($"Acknowledgement to event at {FeedBench.Rate:N0} writes/s: {await delays}.\n");
    }

    private TaskCompletionSource<long> SeenAt(int key) => _seenAt.GetOrAdd(key, _ => new());
}
