using System.CommandLine;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Links;

/// <summary>
/// A durable cluster that a child process holds. East shares the driver's network namespace; west has its own.
/// </summary>
internal sealed record Site(int[] ProcessIds, NodeAddress[] Nodes)
{
    private const int MemoryMiB = 512;

    public TimeSpan Cpu => ProcessIds.Aggregate(TimeSpan.Zero, (sum, id) => sum + Counters.CpuOf(id));

    public static int WestPort(int eastPort) => eastPort + ProductNodes.Nodes;

    public static Child StartEast(FrameFolder frames, string build, int port) =>
        Child.Start(frames, ["site", "east", build, $"{port}", ""]);

    public static Child StartWest(FrameFolder frames, string build, int eastPort, string sockets) => Child.Start(
        frames, ["site", "west", build, $"{eastPort}", sockets],
        launcher: ["unshare", "--map-root-user", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"]);

    public static async Task<Site> ReadyAsync(Child holder, CancellationToken cancellation)
    {
        var words = (await holder.HearAsync(TimeSpan.FromMinutes(3), cancellation)).Split(' ');
        return new Site([.. words[0].Split(',').Select(int.Parse)], [.. words.Skip(1).Select(NodeAddress.Parse)]);
    }

    public static Command CreateChildCommand()
    {
        var (name, build) = (new Argument<string>("name"), new Argument<string>("build"));
        var (eastPort, sockets) = (new Argument<int>("east-port"), new Argument<string>("sockets"));
        var command = new Command("site") { name, build, eastPort, sockets };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            var (isWest, east) = (parsed.GetValue(name) == "west", parsed.GetValue(eastPort));
            var port = isWest ? WestPort(east) : east;
            // The driver's end of the proxy delays both directions.
            using var proxy = isWest ? new WanProxy(parsed.GetValue(sockets)!, port, east, TimeSpan.Zero) : null;
            await ProductNodes.RunAsync(
                parsed.GetValue(build)!, "durable", MemoryMiB, Console.In, Console.Out, port, isSite: true);
        });
        return command;
    }
}
