using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>Catching up on a backlog, and turning a feed on for a full bucket. The two buckets are loaded in turns.</summary>
internal sealed class FeedBacklog(FeedBench bench)
{
    private const string Early = "backlog";
    private const string Late = "existing";

    private int Keys => bench.Size.Backlog;

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Early);
        var cursor = await bench.CursorAsync(Early);
        var (peak, withFeed) = (default(Throughput), default(Throughput));
        var chunks = Turns.Chunks(0, Keys).ToArray();
        foreach (var (turn, (from, to)) in chunks.Index())
        {
            // The first turns mostly measure the JIT compiler.
            if (turn == chunks.Length / 10) (peak, withFeed) = (default, default);
            peak += await bench.InsertAsync(Late, from, to);
            withFeed += await bench.InsertAsync(Early, from, to);
        }
        await bench.System.SettleAsync();
        Console.WriteLine($"| {Keys:N0} keys | Per second (µs of CPU each: nodes + client) | Rate ratio | Events per key |");
        Console.WriteLine("|---|---|---|---|");
        Row("Insert, no feed", peak, peak);
        Row("Insert, feed", withFeed, peak);
        await CatchUpAsync("Catch up from a cursor", Early, cursor, peak);
        var indexing = await TimeAsync(() => bench.Cluster.AddFeedAsync(Late));
        Row($"Index an existing bucket, in {indexing.Time.TotalSeconds:0.0} s", indexing, peak);
        await bench.System.SettleAsync();
        await CatchUpAsync("Read that bucket from the beginning", Late, DynamoWatch.Beginning, peak);
        Console.WriteLine();
    }

    private async Task CatchUpAsync(string name, string bucket, string from, Throughput peak)
    {
        var (seen, events) = (new SeenKeys(0, Keys), 0L);
        var reading = await TimeAsync(async () =>
        {
            await foreach (var page in bench.WatchAsync(bucket, from))
            {
                foreach (var change in page.Changes) seen.Add(change);
                events += page.Changes.Count;
            }
        });
        if (!seen.HasAll) throw new BenchException($"the consumer of {bucket} is caught up, but lacks a key");
        Row(name, reading, peak, $"{(double)events / Keys:0.000}");
    }

    private async Task<Throughput> TimeAsync(Func<Task> run)
    {
        var (start, clock) = (bench.Cpu, Stopwatch.StartNew());
        await run();
        var end = bench.Cpu;
        return new Throughput(Keys, clock.Elapsed, end.Nodes - start.Nodes, end.Client - start.Client);
    }

    private static void Row(string name, Throughput measured, Throughput peak, string events = "") =>
        Console.WriteLine($"| {name} | {measured} | {measured.PerSecond / peak.PerSecond:0.00} | {events} |");
}
