using Dynamo.Bench.Large;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Paper;

/// <summary>Section 6.1: the 99.9th percentile with writes that wait for the disk, and with writes that do not.</summary>
internal static class BufferedWrites
{
    public static async Task RunAsync(PaperOptions options, CancellationToken cancellation)
    {
        Console.WriteLine("The paper: a p99.9 of around 200 ms, an order of magnitude above the mean. "
            + "A write buffer lowered it by a factor of 5 at peak traffic.");
        Console.WriteLine($"Here: 3 nodes and the .NET client, at {LatencyLoad.RequestsPerSecond} requests a second.");
        MarkdownTable.Begin(["Latency, ms", .. ClientLatencies.Headings]);
        var synced = await MeasureAsync(options, options.Build, cancellation);
        MarkdownTable.Row(["The default", .. synced.Cells]);
        var unsynced = options.Build with { Setting = "dynamo.storage.durability=os" };
        var buffered = await MeasureAsync(options, unsynced, cancellation);
        MarkdownTable.Row(["`durability = os`", .. buffered.Cells]);
        MarkdownTable.Row(["The default over `os`", .. synced.RatiosTo(buffered)]);
    }

    private static async Task<ClientLatencies> MeasureAsync(
        PaperOptions options, Build build, CancellationToken cancellation)
    {
        await using var system = await LoadedSystem.StartAsync("dynamo-durable", build, options.Data, cancellation);
        var load = new LatencyLoad(system, [new DynamoStoreClient(system.Dynamo)], cancellation);
        var latencies = await load.RunAsync(options);
        return latencies[0];
    }
}
