using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Bench.Product;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Bench.Paper;

/// <summary>Section 6.4: the latency of requests that go to a random node, and of those that go to a replica.</summary>
internal static class Coordination
{
    private const int Nodes = 5;

    public static async Task RunAsync(PaperOptions options, CancellationToken cancellation)
    {
        Console.WriteLine($"Here: {Nodes} nodes, at {LatencyLoad.RequestsPerSecond} requests a second in all.");
        MarkdownTable.Begin(["Latency, ms", .. ClientLatencies.Headings]);
        // Table 2 of the paper.
        MarkdownTable.Row("The paper, server-driven", "68.9", "68.5", "3.9", "4.02", "");
        MarkdownTable.Row("The paper, client-driven", "30.4", "30.4", "1.55", "1.9", "");

        var build = options.Build with { Nodes = Nodes };
        await using var system = await LoadedSystem.StartAsync("dynamo-durable", build, options.Data, cancellation);
        await using var cluster = new ClusterControl(system, cancellation);
        var urls = await HttpKeys.UrlsOfAsync(system.Nodes.Addresses);
        var firstPrimaries = FirstPrimariesOf(await cluster.InfoAsync(), [.. system.Nodes.Addresses]);
        await using var toRandomNode = new HttpStoreClient(urls);
        await using var toFirstPrimary = new HttpStoreClient(
            urls, key => firstPrimaries[StorageKey.Of(key).Token.PartitionOf(firstPrimaries.Length)]);
        IStoreClient[] clients = [toRandomNode, toFirstPrimary, new DynamoStoreClient(system.Dynamo)];

        var latencies = await new LatencyLoad(system, clients, cancellation).RunAsync(options);
        MarkdownTable.Row(["HTTP, to a random node", .. latencies[0].Cells]);
        MarkdownTable.Row(["HTTP, to the key's first primary", .. latencies[1].Cells]);
        MarkdownTable.Row([".NET client", .. latencies[2].Cells]);
        MarkdownTable.Row(["Random node over first primary", .. latencies[0].RatiosTo(latencies[1])]);
    }

    /// <returns>For each partition, the index of its first primary among the addresses.</returns>
    private static int[] FirstPrimariesOf(ClusterInfo cluster, string[] addresses)
    {
        var indexOf = cluster.Members.ToDictionary(node => node.Id, node => Array.IndexOf(addresses, $"{node.Address}"));
        var partitions = Enumerable.Range(0, cluster.Ring.PartitionCount);
        return [.. partitions.Select(partition => indexOf[cluster.Ring.Owners(partition)[0]])];
    }
}
