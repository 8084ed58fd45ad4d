using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Cli.Local;
using Dynamo.Client;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Links;

/// <summary>`links`: two data centres, joined by a delaying proxy.</summary>
internal static class LinksCommand
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(40);

    public static Command Create()
    {
        var keys = CompareCommand.Number("--keys", "Keys to seed.", 150_000, 1000, 1_000_000_000);
        var seconds = CompareCommand.Number("--seconds", "Seconds per step.", 7, 1, 3600);
        var rate = CompareCommand.Number("--rate", "Requests per second; 0: half the linked peak.", 0, 0, 1_000_000);
        var build = CompareCommand.OneBuild();
        var command = new Command("links", "Measures two linked clusters, 40 ms apart. Needs Linux, unshare and ip.")
        {
            keys, seconds, rate, build,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            Build.Parse(parsed.GetValue(build)!).Path, parsed.GetValue(keys), parsed.GetValue(seconds), parsed.GetValue(rate),
            cancellation));
        return command;
    }

    private static async Task RunAsync(string build, int keys, int seconds, int rate, CancellationToken cancellation)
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
            var options = new DynamoClientOptions { Contacts = [.. east.Nodes], ContinuesInline = true };
            await using var target = new InsertTarget(await DynamoClient.ConnectAsync(options, cancellation), keys);
            await using var admin = DynamoAdmin.Open();
            Console.WriteLine($"Two sites of three durable nodes, {Delay.TotalMilliseconds} ms each way, "
                + $"{Environment.ProcessorCount} cores, random values of {LinkSteps.ValueBytes} bytes.");
            await new LinkSteps(east, west, wan, target, admin, seconds, cancellation).RunAsync(keys, rate).WaitAsync(
                cancellation);
        }
        finally
        {
            Directory.Delete(sockets, recursive: true);
        }
    }
}
