using System.CommandLine;
using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Rivals;

/// <summary>`rivals`: the product beside PostgreSQL, Valkey and Garage, on the same data and requests.</summary>
internal static class RivalsCommand
{
    private const int MaxKeys = 100_000_000;

    // A rival's servers are native code, so only its client has to warm up.
    private const int RivalWarmUpDivisor = 4;

    public static Command Create()
    {
        var systems = new Choices<string>("--systems", Contender.Names, name => name);
        string[] ids =
            [.. RivalsRow.All.Select(row => row.Id), .. FeatureRow.All.Select(row => row.Id), .. BulkRow.All.Select(row => row.Id)];
        var rows = new Choices<string>("--rows", ids, id => id);
        var keys = BenchOptions.Number("--keys", "Keys to load.", 2000, 1000, MaxKeys);
        var garageKeys = BenchOptions.Number("--garage-keys", "Max keys for Garage.", MaxKeys, 1000, MaxKeys);
        var valueBytes = BenchOptions.Number("--value-bytes", "Bytes of a value.", 100, 16, 1 << 16);
        var records = BenchOptions.Number("--records", "Records of a bulk job.", 200_000, 1000, MaxKeys);
        var recordBytes = BenchOptions.Number("--record-bytes", "Bytes of their values.", 200, 16, 1 << 16);
        var nodes = BenchOptions.Number("--nodes", "Nodes of the product.", ProductNodes.Nodes, ProductNodes.Nodes, 9);
        var rounds = BenchOptions.Number("--rounds", "Turns of 2 s in each phase.", 5, 1, 100);
        var warmUp = BenchOptions.Number("--warm-up", "Seconds of load on the product before all rows, and before each feature.", 32, 0, 3600);
        var memory = BenchOptions.Number("--memory", "MiB per node of the product and PostgreSQL.", 512, 128, 1 << 20);
        var folders = BenchOptions.Builds();
        var svg = new Option<string?>("--svg") { Description = "Also draw the rates into this file." };
        var command = new Command("rivals", "Measures the product beside PostgreSQL, Valkey and Garage.")
        {
            systems.Option, rows.Option, keys, garageKeys, valueBytes, records, recordBytes, rounds, warmUp, memory,
            nodes, folders, svg,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var chosenRows = rows.Of(parsed);
            var builds = BuildsOf(parsed.GetValue(folders), parsed.GetValue(memory), parsed.GetValue(nodes));
            var chart = parsed.GetValue(svg);
            if (chart is not null) CheckChartPath(chart);
            var names = Installed(systems.Of(parsed));
            var data = new DataSet(parsed.GetValue(keys), parsed.GetValue(valueBytes))
            {
                Records = parsed.GetValue(records),
                RecordBytes = parsed.GetValue(recordBytes),
            };
            var garageData = data with { Keys = Math.Min(data.Keys, parsed.GetValue(garageKeys)) };
            await PrintConditionsAsync(names, data);
            var warmUpTime = TimeSpan.FromSeconds(parsed.GetValue(warmUp));
            var contenders = new List<Contender>();
            try
            {
                var columns = names.SelectMany(name => Rival.Find(name) is null ? builds : builds[..1], ValueTuple.Create);
                foreach (var (name, build) in columns)
                {
                    await Console.Error.WriteLineAsync($"{name}: starting, loading and warming up");
                    var own = Rival.Find(name) is Garage ? garageData : data;
                    contenders.Add(await Contender.StartAsync(name, build, own, cancellation));
                    await PrepareAsync(contenders[^1], warmUpTime);
                }
                var bars = await new RivalsTable(contenders, parsed.GetValue(rounds), warmUpTime).RunAsync([.. chosenRows]);
                if (chart is null) return;
                await File.WriteAllTextAsync(chart, RivalsChart.Of(bars, CaptionOf(contenders, data)), cancellation);
            }
            finally
            {
                await Task.WhenAll(contenders.Select(contender => contender.DisposeAsync().AsTask()));
            }
        });
        return command;
    }

    private static Build[] BuildsOf(string? folders, int memoryMiB, int nodes)
    {
        var builds = Build.ParseAll(folders);
        if (builds is [var only]) builds = [only with { Label = null }];
        return [.. builds.Select(build => build with { MemoryMiB = memoryMiB, Nodes = nodes })];
    }

    private static void CheckChartPath(string path)
    {
        if (path == "" || Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))))
            throw new UsageException($"--svg {path}: expected a file in an existing folder");
    }

    private static List<string> Installed(IEnumerable<string> names)
    {
        var installed = new List<string>();
        foreach (var name in names)
        {
            var missing = Rival.Find(name)?.Programs.FirstOrDefault(program => !Tool.IsInstalled(program));
            if (missing is null) installed.Add(name);
            else Console.Error.WriteLine($"{name}: skipped, because {missing} is not on PATH");
        }
        return installed.Count > 0 ? installed : throw new BenchException("no system is left to measure");
    }

    private static async Task PrintConditionsAsync(IEnumerable<string> names, DataSet data)
    {
        Console.WriteLine($"Values of {data.ValueBytes:N0} bytes, {Environment.ProcessorCount} cores.");
        foreach (var rival in names.Select(Rival.Find).OfType<Rival>())
        {
            var version = await Tool.RunAsync(Tool.Redirected(rival.Programs[0], ["--version"]), ServerGroup.StepLimit);
            Console.WriteLine(version.Split('\n')[0]);
        }
    }

    /// <summary>Loads a system, and warms it up with gets and writes that leave its size as it is.</summary>
    private static async Task PrepareAsync(Contender contender, TimeSpan warmUp)
    {
        var system = contender.System;
        await contender.LoadAsync();
        var time = system.IsProduct ? warmUp : warmUp / RivalWarmUpDivisor;
        await system.RunForAsync(time, GetOrUpdateAsync);
        await system.SettleAsync();

        Task GetOrUpdateAsync(string key) =>
            Random.Shared.Next(2) == 0 ? contender.GetAsync(key) : contender.UpdateAsync(key);
    }

    private static string CaptionOf(IEnumerable<Contender> contenders, DataSet data)
    {
        var smaller = contenders.Where(contender => contender.System.Keys < data.Keys);
        var notes = smaller.Select(contender => $"; {contender.System.Nodes.Name} holds {contender.System.Keys:N0}");
        return $"Medians, with {data.Keys:N0} values of {data.ValueBytes:N0} bytes{string.Concat(notes)}. "
            + "Each group has its own scale.";
    }
}
