using System.Diagnostics;

namespace Dynamo.Bench.Feed;

/// <summary>The CPU that consumers of a bucket without writes add to an idle cluster and client.</summary>
internal sealed class IdleConsumers(FeedBench bench)
{
    private const string Bucket = "idle";
    private const int Count = 100;

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Bucket);
        await bench.System.SettleAsync();
        // A baseline on each side cancels background work that fades after the earlier parts.
        var before = await MeasureAsync();
        var consumers = await Task.WhenAll(Enumerable.Range(0, Count).Select(_ => bench.FollowAsync(Bucket)));
        var with = await MeasureAsync();
        foreach (var consumer in consumers) await consumer.DisposeAsync();
        var after = await MeasureAsync();
        var (nodes, client) =
            (with.Nodes - ((before.Nodes + after.Nodes) / 2), with.Client - ((before.Client + after.Client) / 2));
        Console.WriteLine($"{Count} idle consumers add {nodes + client:0.0} % of a core: "
            + $"nodes {nodes:0.0}, client {client:0.0}. Without them: {before.Nodes + before.Client:0.0} % before, "
            + $"{after.Nodes + after.Client:0.0} % after.\n");
    }

    /// <returns>Percent of a core.</returns>
    private async Task<(double Nodes, double Client)> MeasureAsync()
    {
        await Task.Delay(bench.Size.Time / 3, bench.Cancellation);
        var (start, clock) = (bench.Cpu, Stopwatch.StartNew());
        await Task.Delay(bench.Size.Time, bench.Cancellation);
        var end = bench.Cpu;
        return (100 * (end.Nodes - start.Nodes) / clock.Elapsed, 100 * (end.Client - start.Client) / clock.Elapsed);
    }
}
