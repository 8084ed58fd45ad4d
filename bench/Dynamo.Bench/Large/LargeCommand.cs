using System.CommandLine;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench.Large;

/// <summary>`large`: the headline benchmark. Durable three-node clusters with millions of keys, measured in turns.</summary>
internal static class LargeCommand
{
    public static Command Create()
    {
        var keys = BenchOptions.Number("--keys", "Keys to load.", 2_000_000, 1000, 1_000_000_000);
        var valueBytes = BenchOptions.Number("--value-bytes", "Bytes of a value.", 1000, 1, 1 << 20);
        var rounds = BenchOptions.Number("--rounds", "Turns of 2 s in each phase.", 10, 1, 100);
        var marks = new Option<int[]>("--mark") { Description = "Also measure requests at this many keys; repeatable." };
        var minutes = BenchOptions.Number("--load-minutes", "Stop loading after this time, and measure.", 1440, 1, 1 << 20);
        var overwrites = BenchOptions.Number(
            "--overwrites", "Afterwards overwrite every key of the last build this often.", 0, 0, 100);
        var memory = BenchOptions.Number("--memory", "MiB per node. etcd has no such budget.", 1024, 128, 1 << 20);
        var etcdKeys = BenchOptions.Number("--etcd-keys", "Max keys for etcd.", 1_000_000_000, 1000, 1_000_000_000);
        var builds = BenchOptions.Builds();
        var etcd = new Option<bool>("--etcd") { Description = "Also measure etcd, which must be on the PATH." };
        var alone = new Option<bool>("--one-node") { Description = "Run each build as a single node, with N = 1." };
        var random = new Option<bool>("--incompressible") { Description = "Values are random bytes." };
        var maintenance = new Option<string?>("--maintenance")
        {
            Description = $"Afterwards measure each build's {string.Join(", ", Maintenance.Names)}; or all.",
        };
        var command = new Command("large", "Loads each system on its default durable engine, and measures it.")
        {
            keys, valueBytes, rounds, marks, minutes, overwrites, memory, builds, etcd, etcdKeys, maintenance,
            alone, random,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var steps = Maintenance.Parse(parsed.GetValue(maintenance), parsed.GetValue(alone));
            var (memoryMiB, nodes) = (parsed.GetValue(memory), parsed.GetValue(alone) ? 1 : ProductNodes.Nodes);
            var data = new DataSet(parsed.GetValue(keys), parsed.GetValue(valueBytes))
            {
                IsIncompressible = parsed.GetValue(random),
            };
            var wanted = Build.ParseAll(parsed.GetValue(builds))
                .Select(build => ("dynamo-durable", Build: build with { MemoryMiB = memoryMiB, Nodes = nodes }, data))
                    .ToList();
            var fewer = data with { Keys = Math.Min(data.Keys, parsed.GetValue(etcdKeys)) };
            if (parsed.GetValue(etcd)) wanted.Insert(0, (Etcd.Name, wanted[0].Build, fewer));
            var systems = new List<LoadedSystem>();
            try
            {
                foreach (var (system, build, size) in wanted)
                    systems.Add(await LoadedSystem.StartAsync(system, build, size, cancellation));
                var limit = TimeSpan.FromMinutes(parsed.GetValue(minutes));
                await new LargeTable(systems, data.Keys, parsed.GetValue(rounds), limit)
                    .RunAsync(parsed.GetValue(marks) ?? [], parsed.GetValue(overwrites));
                for (; !systems[0].IsProduct; systems.RemoveAt(0)) await systems[0].DisposeAsync();
                for (; systems is [.., var last]; systems.Remove(last))
                {
                    await new Maintenance(last, data with { Keys = last.Keys }, cancellation).RunAsync(steps);
                    await last.DisposeAsync();
                }
            }
            finally
            {
                foreach (var system in systems) await system.DisposeAsync();
            }
        });
        return command;
    }
}
