using System.CommandLine;
using Dynamo.Bench.Large;

namespace Dynamo.Bench.Ranges;

/// <summary>`ranges`: inserts and queries of items on three durable nodes, against plain keys and batch gets.</summary>
internal static class RangesCommand
{
    public static Command Create()
    {
        var items = BenchOptions.Number("--items", "Items, and as many plain keys.", 1_000_000, 80_000, 1_000_000_000);
        var rounds = BenchOptions.Number("--rounds", "Turns of 2 s in each phase.", 10, 1, 100);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var build = BenchOptions.OneBuild();
        var maintenance = new Option<bool>("--maintenance")
        {
            Description = "Afterwards take the collection through a refill, a join, a backup and a restore.",
        };
        var command = new Command("ranges", "Measures items and queries against plain keys and batch gets.")
        {
            items, rounds, memory, build, maintenance,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var wanted = Build.Parse(parsed.GetValue(build)!) with { MemoryMiB = parsed.GetValue(memory) };
            var plain = new DataSet(parsed.GetValue(items), ValueBytes: 100);
            await using var system = await LoadedSystem.StartAsync("dynamo-durable", wanted, plain, cancellation);
            await using var cluster = new ClusterControl(system, cancellation);
            var set = new ItemSet(CollectionMaintenance.MovingName(await cluster.InfoAsync()), plain.Keys);
            await new RangesTable(system, set, cancellation).RunAsync(parsed.GetValue(rounds));
            if (!parsed.GetValue(maintenance)) return;
            await new CollectionMaintenance(system, cluster, set, (long)set.Count + system.Keys, cancellation).RunAsync();
        });
        return command;
    }
}
