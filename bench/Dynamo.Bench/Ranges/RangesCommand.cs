using System.CommandLine;
using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Ranges;

/// <summary>`ranges`: the maintenance of three durable nodes that hold one large collection.</summary>
internal static class RangesCommand
{
    public static Command Create()
    {
        var items = BenchOptions.Number("--items", "Items, and as many plain keys.", 1_000_000, 80_000, 1_000_000_000);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var build = BenchOptions.OneBuild();
        var command = new Command("ranges", "Takes a large collection through a refill, a join, a backup and a restore.")
        {
            items, memory, build,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var wanted = Build.Parse(parsed.GetValue(build)!) with { MemoryMiB = parsed.GetValue(memory) };
            var plain = new DataSet(parsed.GetValue(items), ValueBytes: 100);
            await using var system = await LoadedSystem.StartAsync("dynamo-durable", wanted, plain, cancellation);
            await using var cluster = new ClusterControl(system, cancellation);
            var set = new ItemSet(CollectionMaintenance.MovingName(await cluster.InfoAsync()), plain.Keys);
            await system.ForEachNumberAsync(0, set.Count, item =>
                system.Dynamo.PutAsync(set.KeyOf(set.Scrambled(item)), plain.NextValue(), DynamoContext.None));
            await system.LoadAsync(plain.Keys);
            await new CollectionMaintenance(system, cluster, set, (long)set.Count + system.Keys, cancellation).RunAsync();
        });
        return command;
    }
}
