using System.CommandLine;
using Dynamo.Bench.Large;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Feed;

/// <summary>`feed`: the latency, throughput and cost of change feeds and indexes on three durable nodes.</summary>
internal static class FeedCommand
{
    private static readonly string[] Parts = ["writes", "latency", "index", "declared"];

    public static Command Create()
    {
        var rounds = BenchOptions.Number("--rounds", "Turns in each phase.", 10, 1, 100);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var keys = BenchOptions.Number("--keys", "Keys of an indexed bucket.", 100_000, 1000, 1_000_000_000);
        var build = BenchOptions.OneBuild();
        var only = new Option<string>("--only") { Description = "Runs one part." }.AcceptOnlyFromAmong(Parts);
        var command = new Command("feed", "Measures change feeds and indexes.") { rounds, keys, only, memory, build };
        command.SetAction((parsed, cancellation) => RunAsync(
            Build.Parse(parsed.GetValue(build)!) with { MemoryMiB = parsed.GetValue(memory) }, parsed.GetValue(rounds),
            parsed.GetValue(keys), parsed.GetValue(only) is { } part ? [part] : Parts, cancellation));
        return command;
    }

    private static async Task RunAsync(Build build, int rounds, int keys, string[] parts, CancellationToken cancellation)
    {
        var data = new DataSet(Keys: 0, ValueBytes: 100);
        await using var system = await LoadedSystem.StartAsync("dynamo-durable", build, data, cancellation);
        await using var cluster = new ClusterControl(system, cancellation);
        // Consumers do not share the writer's connections, as in another program.
        await using var reader = await DynamoClient.ConnectAsync(
            new DynamoClientOptions { Contacts = [.. system.Nodes.Addresses.Select(NodeAddress.Parse)] }, cancellation);
        var bench = new FeedBench(system, cluster, reader, rounds, keys, cancellation);
        if (parts.Contains("writes")) await new FeedWrites(bench).RunAsync();
        if (parts.Contains("latency")) await new FeedLatency(bench).RunAsync();
        if (parts.Contains("index")) await new IndexCosts(bench).RunAsync();
        if (parts.Contains("declared")) await new DeclaredIndexCosts(bench).RunAsync();
        Console.WriteLine($"Requests that were retried: {system.Retries}");
    }
}
