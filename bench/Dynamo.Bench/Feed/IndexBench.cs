using System.Diagnostics;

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
