using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin can-stop`.</summary>
internal static class CanStopCommand
{
    public static Command Create()
    {
        var node = new Argument<string?>("node")
        {
            Description = "The node's name. Default: the contact's.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var limit = new Option<TimeSpan?>("--wait")
        {
            Description = "Ask again until the node may stop, for at most this long: 30s, 10m.",
            CustomParser = argument => CommandLine.ParseDuration(argument, "--wait"),
        };
        var lease = new Option<TimeSpan?>("--lease")
        {
            Description = "If the node may stop, let no other node stop until it has restarted, for at most this long: 10m.",
            CustomParser = argument => CommandLine.ParseDuration(argument, "--lease"),
        };
        var zone = new Option<string?>("--zone") { Description = "Ask for all nodes of this zone at once. Takes no lease." };
        var command = new Command("can-stop", "Says whether a node may stop now without costing a quorum or data. Exits 3 if not.");
        command.Add(node);
        command.Add(limit);
        command.Add(lease);
        command.Add(zone);
        return AdminCall.Make(command, call =>
            call.Get(zone) is not { } name ? RunAsync(call, call.Get(node), call.Get(limit), call.Get(lease))
            : call.Get(node) is null && call.Get(lease) is null ? RunForZoneAsync(call, name, call.Get(limit))
            : throw new UsageException("--zone cannot be combined with a node or --lease"));
    }

    private static async Task<int> RunForZoneAsync(AdminCall call, string zone, TimeSpan? limit)
    {
        var obstacles = await new ClusterPoll(call).UntilAsync(
            (contact, _) => call.Admin.ZoneStopObstaclesAsync(contact, zone, call.Timeout, call.Cancellation),
            found => found.Count == 0, limit ?? TimeSpan.Zero);
        return Print(call, "zone", zone, new(obstacles, isLeased: false));
    }

    private static async Task<int> RunAsync(AdminCall call, string? name, TimeSpan? limit, TimeSpan? lease)
    {
        NodeId? id = null;
        var permission = await new ClusterPoll(call).UntilAsync(AskAsync, p => p.Obstacles.Count == 0, limit ?? TimeSpan.Zero);
        return Print(call, "node", $"{id}", permission);

        async Task<StopPermission> AskAsync(NodeAddress contact, ClusterInfo cluster)
        {
            var node = id ??= name is null || name == cluster.Node.Name ? cluster.Node : await FindAsync(call, contact, name);
            return lease is { } duration
                ? await call.Admin.TakeStopLeaseAsync(contact, node, duration, call.Timeout, call.Cancellation)
                : new(await call.Admin.StopObstaclesAsync(contact, node, call.Timeout, call.Cancellation), isLeased: false);
        }
    }

    // A contact that has just started empty knows the members only once it has a ring.
    private static async Task<NodeId> FindAsync(AdminCall call, NodeAddress contact, string name)
    {
        await call.Admin.Nodes.FormedDirectoryAsync(contact, call.Timeout, call.Cancellation);
        var cluster = await call.Admin.ClusterAsync(contact, call.Timeout, call.Cancellation);
        return (cluster.Find(new NodeId(name)) ?? AdminCall.Members(cluster, [name])[0]).Id;
    }

    /// <param name="kind">"node" or "zone".</param>
    /// <returns>The exit status.</returns>
    private static int Print(AdminCall call, string kind, string name, StopPermission permission)
    {
        var (mayStop, subject) = (permission.Obstacles.Count == 0, kind == "zone" ? $"zone {name}" : name);
        if (call.IsJson)
        {
            JsonLine.Print(json =>
            {
                json.WriteString(kind, name);
                json.WriteBoolean("canStop", mayStop);
                json.WriteStrings("obstacles", permission.Obstacles);
                json.WriteBoolean("leased", permission.IsLeased);
            });
        }
        else
        {
            Console.Out.WriteLine(TerminalText.Line(mayStop
                ? $"{subject} may stop{(permission.IsLeased ? ", and holds the stop lease" : "")}"
                : $"{subject} must not stop yet: {string.Join("; ", permission.Obstacles)}"));
        }
        return mayStop ? ExitCodes.Done : ExitCodes.Failed;
    }
}
