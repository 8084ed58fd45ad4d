using System.CommandLine;
using Dynamo.Cli.Local;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo down`: stops a cluster that runs in the background.</summary>
internal static class DownCommand
{
    public static Command Create()
    {
        var dir = CommandLine.Dir();
        var command = new Command("down", "Stops the cluster in --dir and keeps its data.") { dir };
        command.SetAction(async (parsed, _) =>
        {
            var folder = new ClusterFolder(parsed.GetValue(dir)!);
            foreach (var site in LocalSites.In(folder).DefaultIfEmpty(folder)) await StopAsync(site);
            return ExitCodes.Done;
        });
        return command;
    }

    public static async Task StopAsync(ClusterFolder folder)
    {
        if (folder.Load() is null) throw new UsageException($"there is no cluster in {folder.Path}");
        using var mine = folder.Lock();
        var cluster = folder.Load()!;
        if (cluster.Nodes.Any(NodeProcesses.IsRunning)) await StopAsync(folder, cluster);
        else Console.Out.WriteLine($"The cluster in {folder.Path} is not running.");
    }

    public static async Task StopAsync(ClusterFolder folder, LocalCluster cluster)
    {
        var running = cluster.Nodes.Count(NodeProcesses.IsRunning);
        var ended = await NodeProcesses.StopAsync(cluster.Nodes);
        Console.Out.WriteLine($"Stopped {running} node{(running == 1 ? "" : "s")}{(ended.Count > 0 ? $"; {string.Join(", ", ended)} did not stop in time and had to be killed" : "")}.");
        try
        {
            folder.Save(cluster.With(cluster.Nodes.Select(n => n.Stopped())));
        }
        catch (FailedException)
        {
            // The disk is full. The nodes have stopped, and their processes are not found again.
        }
    }
}
