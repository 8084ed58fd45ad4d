using System.CommandLine;
using Dynamo.Cli.Local;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;
using Spectre.Console;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo up`: a cluster of host processes on this machine.</summary>
internal static class UpCommand
{
    private static readonly TimeSpan ViewInterval = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var nodes = CommandLine.Number("--nodes", "Number of nodes in a new cluster, 1 to 50. Default 5.");
        var zones = CommandLine.Number("--zones", "Spread the nodes of a new cluster over this many zones: n1 in z1, n2 in z2, and so on.");
        var sites = CommandLine.Number(
            "--datacenters", "Start 2 or 3 linked clusters, by default of 3 nodes, in DIR/east, west and north.");
        var port = CommandLine.Number("--port", "The first node's port on 127.0.0.1; the others follow. Default 7100.");
        var httpPort = CommandLine.Number("--http-port", "The first node's HTTP port on 127.0.0.1; the others follow. Default: the first free ports from --port + 1000.");
        var engine = new Option<string?>("--engine") { Description = "rocksdb (default), sqlite or memory. A change between the first two converts the data." };
        engine.AcceptOnlyFromAmong("rocksdb", "sqlite", "memory");
        var add = CommandLine.Number("--add", "Start this many additional nodes, to be joined with 'dynamo admin join'.");
        var set = new Option<string[]>("--set")
        {
            Description = "KEY=VALUE: a setting for all nodes, such as dynamo.limits.value-bytes=8MiB; repeatable. It is kept in the folder's cluster.json "
                + "for later starts, and a node's own NAME.conf overrides it. All settings: hocon/reference.conf.",
        };
        var unset = new Option<string[]>("--unset") { Description = "KEY: remove a setting made with --set; repeatable." };
        var detach = CommandLine.Flag("--detach", "Run the cluster in the background; stop it with 'dynamo down'.", "-d");
        var dir = CommandLine.Dir();
        var command = new Command("up", "Starts a local cluster, or restarts the stopped nodes of the one in --dir.") { nodes, zones, sites, port, httpPort, engine, add, set, unset, detach, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var folder = new ClusterFolder(parsed.GetValue(dir)!);
            var asked = new UpRequest(
                parsed.GetValue(nodes), parsed.GetValue(port), parsed.GetValue(httpPort), parsed.GetValue(engine), parsed.GetValue(add),
                [.. (parsed.GetValue(set) ?? []).Select(GivenSetting.Parse)],
                [.. (parsed.GetValue(unset) ?? []).Select(key => GivenSetting.CheckedKey("--unset", key))])
            {
                Zones = parsed.GetValue(zones),
            };
            if (parsed.GetValue(sites) is not null || LocalSites.In(folder).Length > 0)
                return await SitesAsync(folder, parsed.GetValue(sites), asked, parsed.GetValue(detach), cancellation);
            var known = folder.Load()?.Nodes.Count ?? 0;
            var starting = LocalStart.Admin();
            var cluster = await LocalStart.RunAsync(folder, asked, starting, cancellation);
            // Not disposed: an orderly shutdown would only delay the exit.
            var admin = starting.Value;
            Tables.Print(await TableAsync(admin, cluster));
            // Without --dir, the suggested commands would go to another cluster.
            var needsDir = parsed.GetResult(dir) is { Implicit: false }
                || Environment.GetEnvironmentVariable(Contacts.Variable) is { Length: > 0 };
            var at = needsDir ? $" --dir {ShellQuoting.Quote(folder.Path)}" : "";
            if (asked.Add is not null)
            {
                Console.Out.WriteLine($"""
                    To join them:
                      dynamo admin join {string.Join(' ', cluster.Nodes.Skip(known).Select(n => n.Address))}{at}
                      dynamo admin plan{at}
                      dynamo admin commit{at}
                    """);
                if (cluster.Nodes.Take(known).Any(NodeProcesses.IsRunning)) return ExitCodes.Done;
            }
            if (parsed.GetValue(detach))
            {
                Console.Out.WriteLine($"The cluster runs in the background. Try 'dynamo put cart:1 apple{at}'; 'dynamo down{at}' stops it. Logs and data: {folder.Path}");
                return ExitCodes.Done;
            }
            await WatchAsync(admin, folder, cluster, cancellation);
            return ExitCodes.Done;
        });
        return command;
    }

    private static async Task<int> SitesAsync(
        ClusterFolder folder, int? count, UpRequest asked, bool detaches, CancellationToken cancellation)
    {
        var admin = LocalStart.Admin();
        await LocalSites.StartAsync(folder, count, asked, admin, cancellation);
        foreach (var site in LocalSites.In(folder))
        {
            Console.Out.WriteLine($"{site.Load()!.Name}: --dir {ShellQuoting.Quote(site.Path)}");
            Tables.Print(await TableAsync(admin.Value, site.Load()!));
        }
        Console.Out.WriteLine(
            $"{(detaches ? $"'dynamo down --dir {ShellQuoting.Quote(folder.Path)}'" : "Ctrl-C")} stops them all.");
        if (detaches) return ExitCodes.Done;
        await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var site in LocalSites.In(folder)) await DownCommand.StopAsync(site);
        return ExitCodes.Done;
    }

    private static async Task<Table> TableAsync(DynamoAdmin admin, LocalCluster cluster)
    {
        var statuses = await LocalStart.StatusesAsync(admin, cluster.Present, ViewInterval);
        RingInfo? ring = null;
        for (var i = 0; i < statuses.Length && ring is not { Epoch: > 0 }; i++)
            if (statuses[i] is not null) ring = await TryRingAsync(admin, cluster.Present[i]) ?? ring;
        return ClusterTable.Of(cluster, statuses, ring);
    }

    // A node may die or stall right after it has told its status. That must not end the command, which would leave the others running.
    private static Task<RingInfo?> TryRingAsync(DynamoAdmin admin, LocalNode node) =>
        NodeQuestions.MaybeAsync(() => admin.RingAsync(NodeAddress.Parse(node.Address), ViewInterval));

    // Runs in the foreground until Ctrl-C. A node that dies shows in the table; the others keep running.
    private static async Task WatchAsync(DynamoAdmin admin, ClusterFolder folder, LocalCluster cluster, CancellationToken cancellation)
    {
        Console.Out.WriteLine("Ctrl-C stops the cluster.");
        try
        {
            if (Console.IsOutputRedirected) await Task.Delay(Timeout.Infinite, cancellation);
            await AnsiConsole.Live(new Table()).AutoClear(true).StartAsync(async live =>
            {
                while (true)
                {
                    live.UpdateTarget(Tables.Fitting(await TableAsync(admin, cluster)));
                    live.Refresh();
                    await Task.Delay(ViewInterval, cancellation);
                }
            });
        }
        catch (OperationCanceledException)
        {
            await DownCommand.StopAsync(folder, cluster);
        }
    }
}
