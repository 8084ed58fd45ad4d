using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Feed;

/// <param name="Backlog">The keys that a consumer catches up on, and that a new feed indexes.</param>
/// <param name="Turn">The writes to one bucket in one round.</param>
/// <param name="Time">The length of each measurement of latency or idle CPU.</param>
internal sealed record FeedSize(int Backlog, int Turn, int Rounds, TimeSpan Time);

/// <summary>`feed`: the latency, throughput and cost of change feeds on three durable nodes.</summary>
internal static class FeedCommand
{
    private static readonly string[] Parts = ["writes", "latency", "idle", "backlog", "index"];

    public static Command Create()
    {
        var keys = CompareCommand.Number("--keys", "Keys in the backlog.", 1_000_000, 1000, 100_000_000);
        var rounds = CompareCommand.Number("--rounds", "Turns of each kind of write.", 9, 1, 100);
        var seconds = CompareCommand.Number("--seconds", "Time per measurement of latency or idle CPU.", 30, 1, 3600);
        var memory = CompareCommand.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var port = CompareCommand.Number("--port", "The first node's port; 0: any free one.", 0, 0, 60_000);
        var build = CompareCommand.OneBuild();
        var only = new Option<string>("--only") { Description = "Runs one part." }.AcceptOnlyFromAmong(Parts);
        var small = new Option<bool>("--small")
        {
            Description = "A quick check: 20,000 keys, 3 short rounds and 10 seconds, unless these are given.",
        };
        var command = new Command("feed", "Measures change feeds, and what they cost writes.")
        {
            keys, rounds, seconds, small, only, memory, port, build,
        };
        command.SetAction((parsed, cancellation) =>
        {
            var isSmall = parsed.GetValue(small);
            var size = new FeedSize(
                ValueOf(keys, 20_000), isSmall ? 5000 : 50_000, ValueOf(rounds, 3),
                TimeSpan.FromSeconds(ValueOf(seconds, 10)));
            var wanted = Build.Parse(parsed.GetValue(build)!) with
            {
                MemoryMiB = parsed.GetValue(memory),
                FirstPort = parsed.GetValue(port),
            };
            return RunAsync(wanted, size, parsed.GetValue(only) is { } part ? [part] : Parts, cancellation);

            int ValueOf(Option<int> option, int ifSmall) =>
                isSmall && parsed.GetResult(option) is not { Implicit: false } ? ifSmall : parsed.GetValue(option);
        });
        return command;
    }

    private static async Task RunAsync(Build build, FeedSize size, string[] parts, CancellationToken cancellation)
    {
        var data = new DataSet(size.Backlog, ValueBytes: 100);
        await using var system = await LoadedSystem.StartAsync("dynamo-durable", build, data, cancellation);
        await using var cluster = new ClusterControl(system, cancellation);
        // Consumers do not share the writer's connections, as in another program.
        await using var reader = await DynamoClient.ConnectAsync(
            new DynamoClientOptions { Contacts = [.. system.Nodes.Addresses.Select(NodeAddress.Parse)] }, cancellation);
        var bench = new FeedBench(system, cluster, reader, size, cancellation);
        if (parts.Contains("writes")) await new FeedWrites(bench).RunAsync();
        if (parts.Contains("latency")) await new FeedLatency(bench).RunAsync();
        if (parts.Contains("idle")) await new IdleConsumers(bench).RunAsync();
        if (parts.Contains("backlog")) await new FeedBacklog(bench).RunAsync();
        if (parts.Contains("index")) await new IndexCosts(bench).RunAsync();
        Console.WriteLine($"Writes that were retried: {system.Retries}");
    }
}
