using System.CommandLine;

namespace Dynamo.Bench.WarmUp;

/// <summary>`warm-up`: the rate of requests in the first seconds after a start.</summary>
internal static class WarmUpCommand
{
    public static Command Create()
    {
        var loads = new Choices<CurveLoad>("--loads", CurveLoad.All, load => load.Id);
        var builds = BenchOptions.Builds();
        var seconds = BenchOptions.Number("--seconds", "Seconds of load on three fresh nodes.", 48, 1, 3600);
        var restart = BenchOptions.Number("--restart-seconds", "Seconds of load after one restarts.", 24, 0, 3600);
        var step = BenchOptions.Number("--step", "Seconds of each point.", 2, 1, 60);
        var runs = BenchOptions.Number("--runs", "Runs of each curve, of which the median is printed.", 1, 1, 100);
        var client = BenchOptions.Number("--client-seconds", "Seconds of each load to warm the client up.", 8, 0, 600);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var command = new Command("warm-up", "Prints the rate of requests after a start, for each build.")
        {
            builds, loads.Option, seconds, restart, step, runs, client, memory,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var named = Build.ParseAll(parsed.GetValue(builds));
            Build[] wanted = [.. named.Select(build => build with { MemoryMiB = parsed.GetValue(memory) })];
            var chosen = loads.Of(parsed);
            var options = new CurveOptions(parsed.GetValue(seconds), parsed.GetValue(restart), parsed.GetValue(step));
            var run = new CurveRun(options, cancellation);
            Console.WriteLine($"{CurveRun.KeyCount:N0} keys of {CurveRun.ValueBytes} bytes, "
                + $"{CurveRun.InFlight} requests in flight, {Environment.ProcessorCount} cores.");
            if (parsed.GetValue(client) > 0) await run.WarmUpClientAsync(wanted[0], chosen, parsed.GetValue(client));
            foreach (var load in chosen) await MeasureAsync(run, load, wanted, parsed.GetValue(runs), options.Step);
        });
        return command;
    }

    private static async Task MeasureAsync(CurveRun run, CurveLoad load, Build[] builds, int runs, int step)
    {
        var curves = builds.ToDictionary(build => build, _ => new List<(Curve, Curve)>());
        for (var round = 0; round < runs; round++)
        {
            foreach (var build in builds) curves[build].Add(await run.MeasureAsync(build, load));
        }
        var table = new CurveTable(load, step);
        foreach (var build in builds) table.Add(build, curves[build]);
        table.Print();
    }
}
