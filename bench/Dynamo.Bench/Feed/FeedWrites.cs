using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>What a feed costs writes. Three buckets of one cluster take turns, and get the same keys.</summary>
internal sealed class FeedWrites(FeedBench bench)
{
    private readonly Bucket[] _buckets =
    [
        new("plain", "no feed", bench.Size), new("unread", "feed", bench.Size),
        new("followed", "feed and consumer", bench.Size) { IsFollowed = true },
    ];

    public async Task RunAsync()
    {
        foreach (var bucket in _buckets.Skip(1)) await bench.Cluster.AddFeedAsync(bucket.Name);
        Console.WriteLine("| Writes | Per second (µs of CPU each: nodes + client) | Rate ratio "
            + "| Median of rounds (min to max) | Events per change | Consumer's lag at the end |");
        Console.WriteLine("|---|---|---|---|---|---|");
        await MeasureAsync("Insert");
        // The same keys again, with the contexts of their inserts.
        await MeasureAsync("Overwrite");
        Console.WriteLine();
    }

    private async Task MeasureAsync(string operation)
    {
        var turns = _buckets.ToDictionary(bucket => bucket, _ => new List<Turn>());
        // Round 0 is the warm-up. The order rotates, so that no bucket always follows another's flushes.
        for (var round = 0; round <= bench.Size.Rounds; round++)
        {
            for (var place = 0; place < _buckets.Length; place++)
            {
                var bucket = _buckets[(round + place) % _buckets.Length];
                var turn = await TurnAsync(bucket, round * bench.Size.Turn, (round + 1) * bench.Size.Turn);
                if (round > 0) turns[bucket].Add(turn);
            }
        }
        foreach (var bucket in _buckets) Row(operation, bucket, turns[bucket], turns[_buckets[0]]);
    }

    private async Task<Turn> TurnAsync(Bucket bucket, int from, int to)
    {
        var seen = new SeenKeys(from, to);
        await using var consumer = bucket.IsFollowed ? await bench.FollowAsync(bucket.Name, seen.Add) : null;
        var writes = await bench.System.ForEachNumberAsync(from, to, async key =>
            bucket.Contexts[key] = (await bench.PutAsync(bucket.Name, key, bucket.Contexts[key])).Context);
        var lag = Stopwatch.StartNew();
        var settling = bench.System.SettleAsync();
        if (consumer is not null)
        {
            await consumer.UntilAsync(() => seen.HasAll, "see every write");
            lag.Stop();
            await consumer.DrainAsync(() => seen.HasAll);
        }
        // Compactions overlap with the next writes in a steady load, so only their CPU counts.
        return new Turn(writes + (await settling with { Time = default }), consumer?.Events ?? 0, lag.Elapsed);
    }

    private static void Row(string operation, Bucket bucket, List<Turn> turns, List<Turn> baseline)
    {
        var total = Sum(turns);
        var ratios = turns.Zip(baseline, (turn, plain) => turn.Writes.PerSecond / plain.Writes.PerSecond).ToArray();
        var consumer = !bucket.IsFollowed ? " | " : $"{(double)turns.Sum(turn => turn.Events) / total.Operations:0.000} "
            + $"| {Markdown.Median(turns, turn => turn.Lag.TotalMilliseconds):N0} ms";
        Console.WriteLine($"| {operation}, {bucket.Label} | {total} | {total.PerSecond / Sum(baseline).PerSecond:0.00} "
            + $"| {Markdown.Median(ratios, ratio => ratio):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00}) | {consumer} |");
    }

    private static Throughput Sum(List<Turn> turns) =>
        turns.Aggregate(default(Throughput), (sum, turn) => sum + turn.Writes);

    private sealed record Turn(Throughput Writes, long Events, TimeSpan Lag);

    private sealed class Bucket(string name, string label, FeedSize size)
    {
        public string Name => name;

        public string Label => label;

        public bool IsFollowed { get; init; }

        public DynamoContext[] Contexts { get; } = new DynamoContext[(size.Rounds + 1) * size.Turn];
    }
}
