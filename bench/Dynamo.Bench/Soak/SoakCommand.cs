using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Feed;
using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Soak;

/// <summary>`soak`: shows whether memory, descriptors and disk level off under TTLs, a feed and kills.</summary>
internal static class SoakCommand
{
    private const int Samples = 12;

    public static Command Create()
    {
        var minutes = CompareCommand.Number("--minutes", "Length of the run.", 60, 1, 100_000);
        var memory = CompareCommand.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var build = CompareCommand.OneBuild();
        var command = new Command("soak", "Samples the nodes' resources under TTLs, a feed and kills.")
        {
            minutes, memory, build,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            Build.Parse(parsed.GetValue(build)!) with { MemoryMiB = parsed.GetValue(memory) },
            TimeSpan.FromMinutes(parsed.GetValue(minutes)) / Samples, cancellation));
        return command;
    }

    private static async Task RunAsync(Build build, TimeSpan period, CancellationToken cancellation)
    {
        await using var system = await LoadedSystem.StartAsync("dynamo-durable", build, SoakLoad.Data, cancellation);
        await using var cluster = new ClusterControl(system, cancellation);
        await system.LoadAsync(SoakLoad.Data.Keys);
        await cluster.AddFeedAsync(SoakLoad.Bucket, retention: TimeSpan.FromMinutes(2));
        await using var consumer = await Consumer.StartAsync(system.Dynamo, SoakLoad.Bucket, observe: null, cancellation);
        var load = new SoakLoad(system, cancellation);

        Console.WriteLine("| Minute | RSS, MiB | Descriptors | First node: MB; records | Operations; failed | Events |");
        Console.WriteLine("|---|---|---|---|---|---|");
        for (var sample = 1; sample <= Samples; sample++)
        {
            // Only the last node is killed, so that a leak has the whole run to show on the others.
            var restart = sample > 1 ? system.Nodes.RestartLastNodeAsync(ProductNodes.Restart) : Task.CompletedTask;
            await Task.WhenAll(load.RunAsync(period), restart);
            var records = (await cluster.StatusAsync(0)).Keys;
            var descriptors = system.Nodes.NodeIds.Select(id => Directory.GetFileSystemEntries($"/proc/{id}/fd").Length);
            Console.WriteLine(
                $"| {(sample * period).TotalMinutes:0.#} | {InMiB(system.ResidentBytesOfNodes)} "
                + $"| {string.Join(", ", descriptors)} | {system.FolderBytes / 1e6:N0}; {records:N0} "
                + $"| {load.Operations:N0}; {load.Failures:N0} | {consumer.Events:N0} |");
        }
        Console.WriteLine($"\nPeak RSS of each node, MiB: {InMiB(system.PeakBytesOfNodes)}");
    }

    private static string InMiB(IEnumerable<long> sizes) => string.Join(", ", sizes.Select(bytes => bytes >> 20));
}
