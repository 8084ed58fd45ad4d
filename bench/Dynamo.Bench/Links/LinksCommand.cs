using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Cli.Local;
using Dynamo.Client;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Links;

/// <summary>`links`: two data centres, joined by a delaying proxy, in turns with an unlinked cluster.</summary>
internal static class LinksCommand
{
    private const int PeakTurns = 4;
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(40);

    public static Command Create()
    {
        var keys = CompareCommand.Number("--keys", "Keys to seed.", 150_000, 1000, 1_000_000_000);
        var seconds = CompareCommand.Number("--seconds", "Seconds per turn.", 2, 1, 3600);
        var rounds = CompareCommand.Number("--rounds", "Turns of the linked and the unlinked site.", 9, 1, 100);
        var splits = new Option<bool>("--split-cores")
        {
            Description = "After seeding, give the remote site half the cores, and all else the rest. Needs taskset.",
        };
        var rate = CompareCommand.Number("--rate", "Requests per second; 0: half the linked peak.", 0, 0, 1_000_000);
        var build = CompareCommand.OneBuild();
        var command = new Command("links", "Measures two linked clusters, 40 ms apart. Needs Linux, unshare and ip.")
        {
            keys, seconds, rounds, rate, splits, build,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            Build.Parse(parsed.GetValue(build)!).Path,
            new Plan(
                parsed.GetValue(keys), parsed.GetValue(seconds), parsed.GetValue(rounds), parsed.GetValue(rate),
                parsed.GetValue(splits)),
            cancellation));
        return command;
    }

    private static async Task RunAsync(string build, Plan plan, CancellationToken cancellation)
    {
        var sockets = Directory.CreateTempSubdirectory("dynamo-bench-wan-").FullName;
        try
        {
            var port = LocalPorts.FirstOf(2 * ProductNodes.Nodes);
            using var frames = new FrameFolder();
            using var wan = new WanProxy(sockets, port, Site.WestPort(port), Delay);
            await using var westHolder = Site.StartWest(frames, build, port, sockets);
            var west = await Site.ReadyAsync(westHolder, cancellation);
            await using var eastHolder = Site.StartEast(frames, build, port);
            var east = await Site.ReadyAsync(eastHolder, cancellation);
            await using var target = await ConnectAsync(east);
            await using var admin = DynamoAdmin.Open();
            Console.WriteLine($"Two sites of three durable nodes, {Delay.TotalMilliseconds} ms each way, "
                + $"{Environment.ProcessorCount} cores, random values of {LinkSteps.ValueBytes} bytes.");
            var linked = new LinkSteps(east, west, wan, target, admin, cancellation);
            await linked.FillAsync(plan.Keys);
            await linked.SeedAsync(plan.Keys);

            await using var controlHolder = Site.StartEast(frames, build, LocalPorts.FirstOf(ProductNodes.Nodes));
            var control = await Site.ReadyAsync(controlHolder, cancellation);
            await using var controlTarget = await ConnectAsync(control);
            var unlinked = new LinkSteps(control, west, wan, controlTarget, admin, cancellation);
            await unlinked.FillAsync(plan.Keys);
            if (plan.SplitsCores)
                await CoreSplit.ApplyAsync([Environment.ProcessId, .. east.ProcessIds, .. control.ProcessIds], west.ProcessIds);
            await CompareAsync(linked, unlinked, plan).WaitAsync(cancellation);
        }
        finally
        {
            Directory.Delete(sockets, recursive: true);
        }

        async Task<InsertTarget> ConnectAsync(Site site)
        {
            var options = new DynamoClientOptions { Contacts = [.. site.Nodes], ContinuesInline = true };
            return new InsertTarget(await DynamoClient.ConnectAsync(options, cancellation), plan.Keys);
        }
    }

    private static async Task CompareAsync(LinkSteps linked, LinkSteps unlinked, Plan plan)
    {
        var peak = await linked.PeakAsync(PeakTurns * plan.Seconds);
        await unlinked.PeakAsync(PeakTurns * plan.Seconds);
        await linked.WarmUpGetsAsync(plan.Seconds);
        await unlinked.WarmUpGetsAsync(plan.Seconds);
        var rate = plan.Rate > 0 ? plan.Rate : peak / 2;
        var rounds = new List<(SteadyTurn Linked, SteadyTurn Unlinked)>();
        while (rounds.Count < plan.Rounds)
            rounds.Add((await linked.SteadyAsync(rate, plan.Seconds), await unlinked.SteadyAsync(rate, plan.Seconds)));

        PrintLatency("puts", turn => turn.Puts.P99Us / 1000);
        PrintLatency("gets", turn => turn.Gets.P99Us / 1000);
        var lags = rounds.SelectMany(round => round.Linked.Lags).ToList();
        Console.WriteLine($"recovery point's lag: median {Markdown.Median(lags, lag => lag):0.00} s, max {lags.Max():0.00} s");

        void PrintLatency(string operation, Func<SteadyTurn, double> p99)
        {
            var ratios = rounds.ConvertAll(round => p99(round.Linked) / p99(round.Unlinked));
            Console.WriteLine($"p99 of {operation} at {rate:n0}/s, median of the rounds: "
                + $"linked {Markdown.Median(rounds, round => p99(round.Linked)):0.0} ms, "
                + $"unlinked {Markdown.Median(rounds, round => p99(round.Unlinked)):0.0} ms, "
                + $"ratio {Markdown.Median(ratios, ratio => ratio):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00})");
        }
    }

    private sealed record Plan(int Keys, int Seconds, int Rounds, int Rate, bool SplitsCores);
}
