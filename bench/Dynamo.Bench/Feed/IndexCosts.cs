using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;

namespace Dynamo.Bench.Feed;

/// <summary>A secondary index: the time to build it, the cost of a lookup, and the delay until a write is found.</summary>
internal sealed class IndexCosts(FeedBench bench)
{
    private const string Bucket = "indexed";
    private const int Matches = 20;

    // Only some writes are looked up, or the probes would be the main load.
    private const int ProbeEvery = 20;

    private readonly DynamoIndex<string> _index = IndexOf(bench, 0);

    private int Keys => 10_000 * bench.Rounds;

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Bucket);
        await bench.System.ForEachNumberAsync(0, Keys, key => WriteAsync(key, $"{key / Matches}"));
        var builds = await bench.RepeatAsync(Keys, repeat => IndexOf(bench, repeat).CatchUpAsync(bench.Cancellation));
        Console.WriteLine($"| Operation | {Throughput.Heading} | Rate ratio |\n|---|---|---|");
        Console.WriteLine($"| Index {Keys:N0} existing keys | {builds} | |");
        await MeasureLookupsAsync();
        await MeasureDelayAsync();
    }

    private static DynamoIndex<string> IndexOf(FeedBench bench, int number) =>
        bench.Reader.Bucket(Bucket, DynamoCodec.Text).Index($"term{number}", value => [value.TrimEnd()]);

    private Task WriteAsync(int key, string term) => bench.System.Dynamo.Bucket(Bucket, DynamoCodec.Text)
        .OverwriteAsync($"{key}", term.PadRight(bench.System.Data.ValueBytes));

    private async Task MeasureLookupsAsync()
    {
        await bench.System.SettleAsync();
        bench.System.InFlight = 16;
        var reads = await Turns.AlternateAsync(bench.Rounds, [
            () => TurnAsync(async term => (await bench.Reader.GetBatchAsync(
                Enumerable.Range(term * Matches, Matches).Select(key => new DynamoKey($"{key}", Bucket)))).Count),
            () => TurnAsync(term => _index.FindAsync($"{term}").CountAsync().AsTask()),
        ]);
        foreach (var (name, phases) in ((string[])["Batch get", "Lookup"]).Zip(reads))
            Console.WriteLine($"| {name} of {Matches} | {phases} | {phases.RatioTo(reads[0])} |");
    }

    private Task<Throughput> TurnAsync(Func<int, Task<int>> read) =>
        bench.System.RunOnNumbersAsync(Task.Delay(Turns.Turn, bench.Cancellation), Keys / Matches, async term =>
        {
            if (await read(term) != Matches) throw new BenchException($"the term {term} does not have {Matches} matches");
        });

    private async Task MeasureDelayAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(bench.Cancellation);
        var following = _index.RunAsync(stop.Token);
        var delays = await bench.MeasureDelaysAsync(async number =>
        {
            await WriteAsync(Keys + number, $"new {number}");
            return number % ProbeEvery == 0 ? await UntilFoundAsync($"new {number}") : null;
        });
        await stop.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine($"\nAcknowledgement to first match at {FeedBench.Rate:N0} writes/s: {delays}.\n");
    }

    private async Task<TimeSpan> UntilFoundAsync(string term)
    {
        var clock = Stopwatch.StartNew();
        while (!await _index.FindAsync(term).AnyAsync(bench.Cancellation)) await Task.Delay(10, bench.Cancellation);
        return clock.Elapsed;
    }
}
