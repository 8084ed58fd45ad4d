using System.Collections.Concurrent;
using System.Diagnostics;
using Dynamo.Bench.Load;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>The time from a write's acknowledgement to its event, under inserts at a fixed rate.</summary>
internal sealed class FeedLatency(FeedBench bench) : ITarget
{
    private const string Bucket = "steady";
    private const int Rate = 1000;

    // Stopwatch timestamps, by the key's number.
    private readonly ConcurrentDictionary<int, long> _acknowledgedAt = [];
    private readonly ConcurrentDictionary<int, long> _seenAt = [];
    private int _lastKey;

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Bucket);
        await using var consumer = await bench.FollowAsync(
            Bucket, change => _seenAt.TryAdd(SeenKeys.NumberOf(change.Key), Stopwatch.GetTimestamp()));
        await LoadAsync(consumer, bench.Size.Time / 2);
        _acknowledgedAt.Clear();
        var (events, cpu) = (consumer.Events, bench.Cpu);
        var puts = await LoadAsync(consumer, bench.Size.Time);
        // An event may overtake the acknowledgement.
        double[] ms = [.. _acknowledgedAt
            .Select(put => Math.Max(0, Stopwatch.GetElapsedTime(put.Value, _seenAt[put.Key]).TotalMilliseconds)).Order()];
        Console.WriteLine($"Acknowledgement to event at {puts.PerSecond:N0} writes/s: p50 {ms[ms.Length / 2]:0.0} ms, "
            + $"p99 {ms[ms.Length * 99L / 100]:0.0} ms, max {ms[^1]:0.0} ms.");
        Console.WriteLine($"{(double)(consumer.Events - events) / ms.Length:0.000} events per change; "
            + $"µs of CPU per write and event: nodes {(bench.Cpu.Nodes - cpu.Nodes).TotalMicroseconds / ms.Length:0}, "
            + $"client {(bench.Cpu.Client - cpu.Client).TotalMicroseconds / ms.Length:0}; "
            + $"p99 of the writes {puts.P99Us / 1000:0.0} ms; {puts.Errors} writes failed.\n");
    }

    // Each put inserts a new key, so the feed cannot merge changes.
    async Task ITarget.PutAsync(int key, byte[] value)
    {
        var number = Interlocked.Increment(ref _lastKey);
        await bench.PutAsync(Bucket, number, DynamoContext.None);
        _acknowledgedAt[number] = Stopwatch.GetTimestamp();
    }

    Task ITarget.GetAsync(int key) => throw new NotSupportedException();

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;

    private async Task<LoadResult> LoadAsync(Consumer consumer, TimeSpan time)
    {
        var order = new LoadOrder(Operation.Put, 0, 0, time.TotalSeconds, Rate: Rate);
        var puts = await new OpenLoop(this, valueBytes: 0).RunAsync(order).WaitAsync(bench.Cancellation);
        if (puts.AllOperations == 0) throw new BenchException($"no write succeeded: {puts.FirstError}");
        await consumer.DrainAsync(() => _acknowledgedAt.All(put => _seenAt.ContainsKey(put.Key)));
        return puts;
    }
}
