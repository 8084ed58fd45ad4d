using System.CommandLine;
using Dynamo.Bench.Large;

namespace Dynamo.Bench.Disk;

/// <summary>`disk`: durable three-node clusters whose data is not cached.</summary>
internal static class DiskCommand
{
    public static Command Create()
    {
        var keys = BenchOptions.Number("--keys", "Keys of 1,000 bytes to load.", 200_000, 1000, 1_000_000_000);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var delay = BenchOptions.Number("--delay", "Microseconds added to each read.", 1000, 1, 1_000_000);
        var rounds = BenchOptions.Number("--rounds", "Turns of 2 s in each phase.", 10, 1, 100);
        var builds = BenchOptions.Builds();
        var command = new Command("disk", "Measures data that is not cached. Needs cc.")
        {
            keys, memory, delay, rounds, builds,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var wanted = Build.ParseAll(parsed.GetValue(builds));
            var data = new DataSet(parsed.GetValue(keys), ValueBytes: 1000);
            using var reads = new DiskReads();
            var systems = new List<LoadedSystem>();
            try
            {
                foreach (var build in wanted.Select(build => build with { MemoryMiB = parsed.GetValue(memory) }))
                    systems.Add(await LoadedSystem.StartAsync("dynamo-durable", build, data, cancellation));
                var table = new DiskTable(systems, parsed.GetValue(rounds));
                await table.LoadAsync(data.Keys);
                await table.MeasureReadsAsync(reads, parsed.GetValue(delay));
            }
            finally
            {
                foreach (var system in systems) await system.DisposeAsync();
            }
        });
        return command;
    }
}
