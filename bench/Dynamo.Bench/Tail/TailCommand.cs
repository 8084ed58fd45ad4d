using System.CommandLine;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Tail;

/// <summary>`tail`: latency and failed requests at a fixed rate, while one node is disturbed (docs/reference/performance.md).</summary>
internal static class TailCommand
{
    private static readonly string[] Systems = ["dynamo", "etcd"];

    public static Command Create()
    {
        var systems = new Option<string?>("--systems") { Description = "dynamo or etcd. Default: both, if installed." };
        var events = new Choices<Disruption>("--events", Disruption.All, disruption => disruption.Id);
        var etcd = new Option<string>("--etcd") { Description = "The etcd program.", DefaultValueFactory = _ => "etcd" };
        var svg = new Option<string>("--svg") { Description = "The file for the plot.", DefaultValueFactory = _ => "tail-latency.svg" };
        var builds = BenchOptions.Builds();
        var nodes = BenchOptions.Number("--nodes", "Nodes of the product; etcd has three.", 3, 3, 50);
        var keys = BenchOptions.Number("--keys", "Keys of 1 KB.", Keys.Count + Keys.Spare, 10_000, Keys.Count + Keys.Spare);
        var rate = BenchOptions.Number("--rate", "Requests a second.", 900, 100, 10_000);
        var seconds = BenchOptions.Number("--seconds", "Seconds per event, unless the event takes longer.", 20, 6, 3600);
        var runs = BenchOptions.Number("--runs", "Runs of all systems and events, each on a new cluster.", 3, 1, 100);
        var warmUp = BenchOptions.Number("--warm-up", "Seconds of load before the product's first event.", 30, 0, 3600);
        var command = new Command("tail", "Measures p99.9 and failed requests at a fixed rate, through faults and maintenance.")
        {
            systems, events.Option, builds, etcd, svg, nodes, keys, rate, seconds, runs, warmUp,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var options = new TailOptions(
                events.Of(parsed), parsed.GetValue(keys), parsed.GetValue(rate), parsed.GetValue(seconds), parsed.GetValue(warmUp));
            var (program, plot) = (parsed.GetValue(etcd)!, Path.GetFullPath(parsed.GetValue(svg)!));
            var chosen = SystemsOf(parsed.GetValue(systems), program, isNamed: parsed.GetResult(etcd) is { Implicit: false });
            var products = Build.ParseAll(parsed.GetValue(builds));
            Check(options, plot);
            if (!PrivateNetwork.IsEntered) return await PrivateNetwork.EnterAsync(cancellation);
            await PrivateNetwork.StartLoopbackAsync();
            var (rows, folder) = (new List<TailRow>(), Path.Combine(PrivateNetwork.Folder, "cluster"));
            foreach (var system in Enumerable.Repeat(chosen, parsed.GetValue(runs)).SelectMany(run => run))
            {
                foreach (var build in system == "etcd" ? Build.Default : products)
                {
                    using TailCluster cluster = system == "etcd" ? new EtcdCluster(program, folder, cancellation)
                        : new ProductCluster(build, folder, parsed.GetValue(nodes), cancellation);
                    await foreach (var row in new TailRun(NameOf(system, build), cluster, options, cancellation).RunAsync())
                    {
                        rows.Add(row);
                        await Console.Error.WriteLineAsync(TailTable.Progress(row));
                        await File.WriteAllTextAsync(plot, TailPlot.Of(TailResult.Of(rows), options), cancellation);
                    }
                }
            }
            Console.WriteLine($"{options.Rate:N0} requests a second on {options.Keys:N0} keys, {Environment.ProcessorCount} cores. Latency in ms.\n");
            Console.WriteLine(TailTable.Of(TailResult.Of(rows)));
            return 0;
        });
        return command;
    }

    /// <summary>The hidden command of the client process.</summary>
    public static Command CreateChildCommand()
    {
        var words = new Argument<string[]>("words");
        var command = new Command("tail-client") { words };
        command.Hidden = true;
        command.SetAction((parsed, _) => parsed.GetValue(words) switch
        {
            [var keys, var rate, "dynamo", var build, .. var addresses] => BuildLoader.RunAsync(
                build, typeof(SteadyLoad), ["dynamo", addresses, int.Parse(keys), int.Parse(rate)]),
            [var keys, var rate, var system, _, .. var addresses] => SteadyLoad.RunAsync(system, addresses, int.Parse(keys), int.Parse(rate)),
            _ => throw new UsageException("tail-client is started by tail"),
        });
        return command;
    }

    private static string NameOf(string system, Build build) =>
        system == "etcd" ? system : $"AkkaDynamo {build.Label}".TrimEnd();

    /// <param name="isNamed">The command line names the etcd program.</param>
    private static string[] SystemsOf(string? names, string etcd, bool isNamed)
    {
        var chosen = BenchOptions.List("--systems", names ?? "dynamo,etcd", name => Systems.Contains(name) ? name
            : throw new UsageException($"--systems {name}: there are {string.Join(", ", Systems)}"));
        if (!chosen.Contains("etcd") || Tool.IsInstalled(etcd)) return chosen;
        var missing = $"{etcd} was not found: install etcd, or name it with --etcd";
        if (names is not null || isNamed) throw new BenchException(missing);
        if (!PrivateNetwork.IsEntered) Console.Error.WriteLine($"etcd: left out, {missing}");
        return ["dynamo"];
    }

    // Fails now what would fail after minutes.
    private static void Check(TailOptions options, string plot)
    {
        if (Directory.Exists(plot) || !Directory.Exists(Path.GetDirectoryName(plot)))
            throw new UsageException($"--svg {plot}: expected a file in an existing folder");
        string[] tools = options.Events.Any(e => e.Id == "loss") ? ["unshare", "ip", "ss", "nft"] : ["unshare", "ip"];
        if (tools.FirstOrDefault(tool => !Tool.IsInstalled(tool)) is { } missing)
            throw new BenchException($"{missing} is not on PATH: tail needs Linux with util-linux and iproute2, and nftables for packet loss");
    }
}
