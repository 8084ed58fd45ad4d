using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench.Large;

/// <summary>`large`: the headline benchmark. Durable three-node clusters with millions of keys, measured in turns.</summary>
internal static class LargeCommand
{
    private const int KeysPerTurn = 20_000;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var keys = CompareCommand.Number("--keys", "Keys to load.", 2_000_000, 1000, 1_000_000_000);
        var valueBytes = CompareCommand.Number("--value-bytes", "Bytes of a value.", 1000, 1, 1 << 20);
        var rounds = CompareCommand.Number("--rounds", "Turns of gets, and of updates.", 7, 1, 100);
        var builds = CompareCommand.Builds();
        var etcd = new Option<bool>("--etcd") { Description = "Also measure etcd, which must be on the PATH." };
        var maintenance = new Option<string?>("--maintenance")
        {
            Description = $"Afterwards measure the last build's {string.Join(", ", Maintenance.Names)}; or all.",
        };
        var command = new Command("large", "Loads each system on its default durable engine, and measures it.")
        {
            keys, valueBytes, rounds, builds, etcd, maintenance,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var steps = Maintenance.Parse(parsed.GetValue(maintenance));
            var wanted = (parsed.GetValue(builds) is { } given ? Build.ParseAll(given) : Build.Default)
                .Select(build => (System: "dynamo-durable", Build: build)).ToList();
            if (parsed.GetValue(etcd)) wanted.Insert(0, (new Etcd().Name, wanted[0].Build));
            var data = new DataSet(parsed.GetValue(keys), parsed.GetValue(valueBytes));
            using var frames = new FrameFolder();
            var systems = new List<LoadedSystem>();
            try
            {
                foreach (var (system, build) in wanted)
                    systems.Add(await LoadedSystem.StartAsync(system, build, data, frames, cancellation));
                await CompareAsync(systems, data, parsed.GetValue(rounds));
                for (; systems.Count > 1; systems.RemoveAt(0)) await systems[0].DisposeAsync();
                await new Maintenance(systems[0], data, cancellation).RunAsync(steps);
            }
            finally
            {
                foreach (var system in systems) await system.DisposeAsync();
            }
        });
        return command;
    }

    // A system is paused outside its turns, so its compactions count against it and against no other.
    private static async Task CompareAsync(List<LoadedSystem> systems, DataSet data, int rounds)
    {
        systems.ForEach(system => system.Nodes.Pause());
        Row("", system => system.Nodes.Name);
        Row("---", _ => "---");
        var tail = data.Keys - (data.Keys / 5);
        await LoadAsync("Inserts/s, first 80% of the keys", 0, tail);
        var written = systems.ToDictionary(system => system, system => system.WrittenBytes);
        await LoadAsync("Inserts/s, last 20%", tail, data.Keys);
        Row("Bytes written per node and insert", s => $"{(s.WrittenBytes - written[s]) / (data.Keys - tail):N0}");
        Row("Data folder of a node, MB", system => $"{system.FolderBytes / 1e6:N0}");
        await MeasureAsync("Gets/s", rounds, (system, _) => system.RunForAsync(Turn, system.GetAsync));
        await MeasureAsync("Read-modify-writes/s", rounds, (system, _) => system.RunForAsync(Turn, system.UpdateAsync));
        Row("Anonymous memory of a node, MB", system => $"{system.AnonymousBytes / 1e6:N0}");
        Row("Requests that were retried", system => $"{system.Retries}");

        Task LoadAsync(string name, int from, int to) => MeasureAsync(name, ((to - from - 1) / KeysPerTurn) + 1, (s, turn) =>
            s.ForEachAsync(from + (turn * KeysPerTurn), Math.Min(to, from + ((turn + 1) * KeysPerTurn)), s.InsertAsync));

        async Task MeasureAsync(string name, int turns, Func<LoadedSystem, int, Task<Throughput>> run)
        {
            var totals = systems.ToDictionary(system => system, _ => default(Throughput));
            for (var turn = 0; turn < turns; turn++)
                foreach (var system in systems) totals[system] += await system.Nodes.TurnAsync(() => run(system, turn));
            Row(name, system => $"{totals[system].PerSecond:N0}");
        }

        void Row(string name, Func<LoadedSystem, string> cell) =>
            Console.WriteLine($"| {name} | {string.Join(" | ", systems.Select(cell))} |");
    }
}
