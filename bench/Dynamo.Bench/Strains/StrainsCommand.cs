using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Strains;

/// <summary>`strains`: what a hot key, large values and idle clients do to the requests of others.</summary>
internal static class StrainsCommand
{
    public static Command Create()
    {
        var engine = CompareCommand.Engine();
        var rounds = CompareCommand.Number("--rounds", "Measurements of each.", 3, 1, 100);
        var seconds = CompareCommand.Number("--seconds", "Seconds per measurement.", 5, 1, 3600);
        var warmUp = CompareCommand.Number("--warm-up", "Seconds of load before the first measurement.", 20, 0, 3600);
        var idle = CompareCommand.Number("--idle", "Idle connections. Each takes a file descriptor here, and one in a node.", 10_000, 1, 1_000_000);
        var only = new Option<string?>("--only") { Description = $"The strains to measure, of {string.Join(", ", All(1).Select(s => s.Id))}. Default: all." };
        var command = new Command("strains", "Measures requests with and without a hot key, large values, and idle client connections.") { engine, rounds, seconds, warmUp, idle, only };
        command.SetAction((parsed, cancellation) =>
        {
            var all = All(parsed.GetValue(idle));
            var strains = parsed.GetValue(only) is { } named ? CompareCommand.List("--only", named, id => Named(all, id)) : all;
            return RunAsync(parsed.GetValue(engine)!, parsed.GetValue(rounds), parsed.GetValue(seconds), parsed.GetValue(warmUp), strains, cancellation);
        });
        return command;
    }

    private static Strain[] All(int idle) => [new HotKey(), new LargeValues(), new IdleConnections(idle)];

    private static Strain Named(Strain[] all, string id) =>
        Array.Find(all, s => s.Id == id) ?? throw new UsageException($"--only {id}: there are {string.Join(", ", all.Select(s => s.Id))}");

    private static async Task<int> RunAsync(string engine, int rounds, int seconds, int warmUp, Strain[] strains, CancellationToken cancellation)
    {
        using var frames = new FrameFolder();
        await using var nodes = await Peer.StartWithEngineAsync(engine, Build.Default[0], 100, frames, cancellation);
        await nodes.RunAsync(new LoadOrder(Operation.Put, 64, warmUp, 1), cancellation);
        await nodes.RunAsync(new LoadOrder(Operation.Get, 64, warmUp, 1), cancellation);
        Console.WriteLine($"""
            Three nodes ({engine} engine) and a client, values of 100 bytes, 64 requests in flight. Medians of {rounds} measurements without and with the strain, in turn.

            | strain | | requests a second | p50 | p99 | failed | memory of the nodes | requests of the strain |
            |---|---|---|---|---|---|---|---|
            """);
        foreach (var strain in strains)
            foreach (var operation in Enum.GetValues<Operation>()) await MeasureAsync(nodes, strain, new LoadOrder(operation, 64, 1, seconds), rounds, cancellation);
        return 0;
    }

    private static async Task MeasureAsync(Peer nodes, Strain strain, LoadOrder order, int rounds, CancellationToken cancellation)
    {
        var (without, with) = (new List<LoadResult>(), new List<LoadResult>());
        var (before, meanwhile) = (0L, 0L);
        var achieved = new List<string>();
        for (var round = 0; round < rounds; round++)
        {
            without.Add(await nodes.RunAsync(order, cancellation));
            before = Math.Max(before, nodes.MemoryBytes());
            await strain.BeginAsync(nodes);
            try
            {
                with.Add(await nodes.RunAsync(strain.Order(order), cancellation));
                achieved.Add(strain.Achieved);
                meanwhile = Math.Max(meanwhile, nodes.MemoryBytes());
            }
            finally
            {
                await strain.EndAsync(nodes);
            }
        }
        Console.WriteLine(string.Join(" | ",
            $"| {strain.Name}", order.Operation, $"{Markdown.Median(without, r => r.PerSecond):0} → {Markdown.Median(with, r => r.PerSecond):0}",
            $"{Markdown.Median(without, r => r.P50Us) / 1000:0.0} → {Markdown.Median(with, r => r.P50Us) / 1000:0.0} ms", $"{Markdown.Median(without, r => r.P99Us) / 1000:0.0} → {Markdown.Median(with, r => r.P99Us) / 1000:0.0} ms",
            $"{without.Sum(r => r.Errors)} → {with.Sum(r => r.Errors)}", $"{before / 1e6:0} → {meanwhile / 1e6:0} MB", $"{string.Join(", ", achieved.Where(a => a.Length > 0))} |"));
    }
}
