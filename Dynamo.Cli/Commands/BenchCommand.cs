using System.CommandLine;
using Dynamo.Cli.Bench;
using Dynamo.Cli.Local;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo bench`: measures a running cluster, or one that it starts for the run.</summary>
internal static class BenchCommand
{
    public static Command Create()
    {
        var cluster = new ClusterOptions();
        var options = new BenchOptions();
        var command = new Command("bench", "Measures throughput, latency and cost per operation. See docs/operate/sizing.md.");
        options.AddTo(command);
        var start = CommandLine.Number("--start", $"Run against a temporary local cluster of this many nodes, 1 to {LocalStart.MaxNodes}.");
        var engine = new Option<string?>("--engine") { Description = "With --start: rocksdb (default), sqlite or memory." };
        engine.AcceptOnlyFromAmong("rocksdb", "sqlite", "memory");
        command.Options.Add(start);
        command.Options.Add(engine);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var nodes = parsed.GetValue(start);
            if (nodes is < 1 or > LocalStart.MaxNodes) throw new UsageException($"--start must be between 1 and {LocalStart.MaxNodes} (got {nodes})");
            if (nodes is not null && cluster.IsNamed(parsed)) throw new UsageException("--start cannot be combined with --contact or --dir");
            if (nodes is null && parsed.GetValue(engine) is not null) throw new UsageException("--engine requires --start");
            var plan = options.Of(parsed, isClusterNew: nodes is not null);
            var client = cluster.Client(parsed) with { Timeout = cluster.Timeout(parsed) };
            var result = nodes is { } count
                ? await OwnCluster.UseAsync(count, parsed.GetValue(engine), contacts => MeasureAsync(plan, client, contacts, cancellation), cancellation)
                : await MeasureAsync(plan, client, await cluster.ContactsAsync(parsed, cancellation), cancellation);
            if (cluster.IsJson(parsed)) BenchReport.PrintJson(plan, result);
            else BenchReport.PrintTables(plan, result);
            return result.All.Operations > 0 ? ExitCodes.Done : ExitCodes.Failed;
        });
        return command;
    }

    /// <summary>What a load does each second.</summary>
    private static LiveLine RateLine(Load load)
    {
        var (last, second) = (load.Done, 0);
        return new LiveLine(() =>
        {
            var done = load.Done;
            var errors = load.Failed is > 0 and var some ? $", {some:n0} errors" : "";
            var line = $"{++second,4} s  {done - last,9:n0} operations/s{errors}";
            last = done;
            return line;
        });
    }

    private static async Task<BenchResult> MeasureAsync(BenchPlan plan, DynamoClientOptions options, IReadOnlyList<NodeAddress> contacts, CancellationToken cancellation)
    {
        using var usage = new ClientUsage();
        var clients = new List<DynamoClient>();
        try
        {
            for (var i = 0; i < plan.Clients; i++) clients.Add(await DynamoClient.ConnectAsync(options with { Contacts = [.. contacts], ContinuesInline = true }, cancellation));
            // On a node that waits for a cluster, the load would only show that the client's queue is full.
            if (clients[0].State is { Ring.To.IsNone: true }) await clients[0].LatestStateAsync(site: null, first: null, cancellation);
            var load = new Load(plan, clients);
            if (plan.FillsKeys)
            {
                await using var filling = new LiveLine(() => $"filling: {load.Done:n0} of {plan.Keys:n0} keys");
                await load.FillAsync(cancellation);
            }
            using var nodes = await NodeUsage.FindAsync(contacts, options, cancellation);
            await using var running = RateLine(load);
            return await load.MeasureAsync(nodes, usage, cancellation);
        }
        finally
        {
            foreach (var client in clients) await client.DisposeAsync();
        }
    }
}
