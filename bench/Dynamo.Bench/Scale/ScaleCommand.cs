using System.CommandLine;
using System.Diagnostics;
using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Protocol;

namespace Dynamo.Bench.Scale;

/// <summary>`scale`: what a cluster's rules and messages cost in clusters that are too large to start here.</summary>
internal static class ScaleCommand
{
    private static readonly Size[] Sizes = [new(10, 256), new(10, 4096), new(100, 4096), new(1000, 4096), new(100, 16384), new(1000, 16384)];

    public static Command Create()
    {
        var actors = new Option<bool>("--actors") { Description = "Only the simulated clusters." };
        var command = new Command(
            "scale",
            "Counts the messages and bytes of 5 to 100 simulated nodes, then measures the claim, gossip and anti-entropy of up to "
            + "1,000. Takes about ten minutes.") { actors };
        command.SetAction(async (parsed, cancellation) =>
        {
            if (await SimulateAsync(cancellation) is var status && (status != 0 || parsed.GetValue(actors))) return status;
            await Console.Out.WriteLineAsync();
            // Only the serializer's base class asks for a system.
            using var system = ActorSystem.Create("scale", ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }"));
            var serializer = new DynamoSerializer((ExtendedActorSystem)system);
            var columns = new List<List<Figure>>();
            foreach (var size in Sizes)
            {
                // On another thread, which an interrupt leaves behind.
                columns.Add(await Task.Run(() => Measure(size, serializer), CancellationToken.None).WaitAsync(cancellation));
            }
            await Console.Out.WriteLineAsync($"|  | {string.Join(" | ", Sizes)} |");
            await Console.Out.WriteLineAsync($"|---|{string.Concat(Sizes.Select(_ => "---|"))}");
            foreach (var (row, figure) in columns[0].Index())
                await Console.Out.WriteLineAsync($"| {figure.Name} | {string.Join(" | ", columns.Select(column => column[row].Value))} |");
            return 0;
        });
        return command;
    }

    // The simulation needs a process of its own, with fixed string hashes.
    private static async Task<int> SimulateAsync(CancellationToken cancellation)
    {
        var program = typeof(ScaleCommand).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(entry => entry.Key == "Simulation").Value!;
        using var simulation = Process.Start("dotnet", [program, "scale"]);
        await using var interrupt = cancellation.Register(simulation.Kill);
        await simulation.WaitForExitAsync(cancellation);
        return simulation.ExitCode;
    }

    private static List<Figure> Measure(Size size, DynamoSerializer serializer)
    {
        var figures = new List<Figure>();
        foreach (var figure in ClaimFigures.Of(size).Concat(GossipFigures.Of(size, serializer)).Concat(TreeFigures.Of(size, serializer)))
        {
            Console.Error.WriteLine($"{size}: {figure.Name}: {figure.Value}");
            figures.Add(figure);
        }
        return figures;
    }
}

internal sealed record Size(int Nodes, int Partitions)
{
    public override string ToString() => $"{Nodes:n0} nodes, {Partitions:n0} partitions";
}

/// <summary>A row of the table, of one size.</summary>
internal sealed record Figure(string Name, string Value)
{
    public static string Bytes(double bytes) => bytes < 10_000 ? $"{bytes:n0} B" : bytes < 10_000_000 ? $"{bytes / 1000:n0} kB" : $"{bytes / 1_000_000:n0} MB";

    public static string Time(TimeSpan time) => time.TotalSeconds < 1 ? $"{time.TotalMilliseconds:0.0} ms" : $"{time.TotalSeconds:0.0} s";
}

/// <summary>CPU time of this process: work on one thread takes as long on an idle machine, and no less on a busy one.</summary>
internal readonly struct CpuClock()
{
    private readonly TimeSpan _began = Environment.CpuUsage.TotalTime;

    public TimeSpan Elapsed => Environment.CpuUsage.TotalTime - _began;
}
