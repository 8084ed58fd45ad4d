using System.Diagnostics;
using System.Text;
using Dynamo.Bench.Large;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;

namespace Dynamo.Bench.Feed;

/// <summary>A declared index: what its build costs other requests, and the delay until a write is found.</summary>
internal sealed class DeclaredIndexCosts(FeedBench bench) : IndexBench(bench)
{
    private const string Bucket = "declared", Name = "term";

    private DeclaredIndex Index => Bench.Reader.DeclaredIndex(Bucket, Name);

    public async Task RunAsync()
    {
        await Bench.System.ForEachNumberAsync(0, Keys, key => WriteAsync(key, $"t{key / Matches}"));
        await Bench.System.SettleAsync();
        await MeasureBuildAsync();
        await MeasureDelayAsync(term => Index.FindAsync(term).AnyAsync(Bench.Cancellation));
    }

    protected override Task WriteAsync(int key, string term) => Bench.System.Dynamo.OverwriteAsync(
        new DynamoKey($"{key}", Bucket),
        Encoding.UTF8.GetBytes($$"""{"term":"{{term}}"}""".PadRight(Bench.System.Data.ValueBytes)));

    private async Task MeasureBuildAsync()
    {
        var before = await P99UntilAsync(Task.Delay(5 * Turns.Turn, Bench.Cancellation));
        await Bench.Cluster.AdminAsync("index", Bucket, Name, "--path", "term");
        var build = Bench.Cluster.UntilAsync(async () => (await Index.StatusAsync()).State != IndexState.Building);
        var during = await P99UntilAsync(build);
        Console.WriteLine(
            $"Indexing {Keys:N0} keys took {await build:0} s. The p99 of other requests was {before:0.0} ms before, "
            + $"and {during:0.0} ms meanwhile.\n");
    }

    // Gets and overwrites alternate, 500 a second.
    private async Task<double> P99UntilAsync(Task end)
    {
        var requests = new List<Task<double>>();
        for (var clock = Stopwatch.StartNew(); !end.IsCompleted; await Task.Delay(1, Bench.Cancellation))
            while (requests.Count <= clock.ElapsedMilliseconds / 2) requests.Add(TimeAsync(requests.Count));
        return (await Task.WhenAll(requests)).Order().ElementAt(requests.Count * 99 / 100);

        async Task<double> TimeAsync(int number)
        {
            var (clock, key) = (Stopwatch.StartNew(), $"{number % 999}");
            await (number % 2 == 0
                ? Bench.Reader.GetAsync(key) : (Task)Bench.Reader.OverwriteAsync(key, Bench.System.Data.NextValue()));
            return clock.Elapsed.TotalMilliseconds;
        }
    }
}
