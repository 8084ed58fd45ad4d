using System.CommandLine;
using System.Diagnostics;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin can-stop`.</summary>
internal static class CanStopCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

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
        var command = new Command("can-stop", "Says whether a node may stop now without costing a quorum or data. Exits 3 if not.");
        command.Add(node);
        command.Add(limit);
        return AdminCall.Make(command, async call =>
        {
            var (clock, (contact, cluster)) = (Stopwatch.StartNew(), await call.FindAsync());
            var id = call.Get(node) is { } name ? AdminCall.Members(cluster, [name])[0].Id : cluster.Node;
            var obstacles = await call.Admin.StopObstaclesAsync(contact, id, call.Timeout, call.Cancellation);
            while (obstacles.Count > 0 && clock.Elapsed < call.Get(limit))
            {
                await Task.Delay(PollInterval, call.Cancellation);
                obstacles = await call.AnyAsync(any => call.Admin.StopObstaclesAsync(any, id, call.Timeout, call.Cancellation));
            }
            if (call.IsJson) PrintJson(id.Name, obstacles);
            else if (obstacles.Count == 0) Console.Out.WriteLine($"{id} may stop");
            else Console.Out.WriteLine(TerminalText.Line($"{id} must not stop yet: {string.Join("; ", obstacles)}"));
            return obstacles.Count == 0 ? ExitCodes.Done : ExitCodes.Failed;
        });
    }

    private static void PrintJson(string node, IReadOnlyList<string> obstacles) => JsonLine.Print(json =>
    {
        json.WriteString("node", node);
        json.WriteBoolean("canStop", obstacles.Count == 0);
        json.WriteStrings("obstacles", obstacles);
    });
}
