using System.Diagnostics;
using Dynamo.Bench.Large;

namespace Dynamo.Bench.Feed;

/// <summary>The measurements that both kinds of index share.</summary>
internal abstract class IndexBench(FeedBench bench)
{
    protected const int Matches = 20;

    // Only some writes are looked up, or the probes would be the main load.
    private const int ProbeEvery = 20;

    protected FeedBench Bench => bench;

    protected int Keys => bench.IndexedKeys;

    protected abstract Task WriteAsync(int key, string term);

    /// <summary>Both functions return the number of values that they have read.</summary>
    protected async Task MeasureLookupsAsync(Func<IEnumerable<string>, Task<int>> get, Func<int, Task<int>> find)
    {
        await bench.System.SettleAsync();
        bench.System.InFlight = 16;
        var reads = await Turns.AlternateAsync(bench.Rounds, [
            () => TurnAsync(term => get(Enumerable.Range(term * Matches, Matches).Select(key => $"{key}"))),
            () => TurnAsync(find),
        ]);
        foreach (var (name, phases) in ((string[])["Batch get", "Lookup"]).Zip(reads))
            Console.WriteLine($"| {name} of {Matches} | {phases} | {phases.RatioTo(reads[0])} |");
    }

    private Task<Throughput> TurnAsync(Func<int, Task<int>> read) =>
        bench.System.RunOnNumbersAsync(Task.Delay(Turns.Turn, bench.Cancellation), Keys / Matches, async term =>
        {
            if (await read(term) != Matches) throw new BenchException($"the term {term} does not have {Matches} matches");
        });

    protected async Task MeasureDelayAsync(Func<string, ValueTask<bool>> isFound)
    {
        var delays = await bench.MeasureDelaysAsync(async number =>
        {
            await WriteAsync(Keys + number, $"new {number}");
            return number % ProbeEvery == 0 ? await UntilFoundAsync($"new {number}", isFound) : null;
        });
        Console.WriteLine($"\nAcknowledgement to first match at {FeedBench.Rate:N0} writes/s: {delays}.\n");
    }

    private async Task<TimeSpan> UntilFoundAsync(string term, Func<string, ValueTask<bool>> isFound)
    {
        var clock = Stopwatch.StartNew();
        // The pauses grow, or the probes of a late index would keep it late.
        while (!await isFound(term)) await Task.Delay(10 + (int)(clock.ElapsedMilliseconds / 4), bench.Cancellation);
        return clock.Elapsed;
    }
}
