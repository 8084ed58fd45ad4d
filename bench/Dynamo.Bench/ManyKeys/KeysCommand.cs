using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.ManyKeys;

/// <summary>`keys`: how much more a request costs when the nodes hold many keys. Two clusters take short turns, and the one that waits stands still.</summary>
internal static class KeysCommand
{
    private const int InFlight = 64, ValueBytes = 100;

    // Not measured: the larger cluster has stood still for long before these, and its nodes ask whether they are still members.
    private const int FirstRounds = 3;
    private const double FillSeconds = 3600;

    // A client that remembers a million contexts is slower for it, and the nodes would poll while they wait.
    private static readonly LoadOrder[] Orders = [.. LoadOrder.Turns(InFlight).Select(order => order with { IsForgetful = true })];

    public static Command Create()
    {
        var engine = CompareCommand.Engine();
        var keys = CompareCommand.Number("--keys", "Keys of the larger cluster.", 1_000_000, Keys.Count, 10_000_000);
        var rounds = CompareCommand.Number("--rounds", "Turns of each cluster and operation.", 20, 1, 1000);
        var warmUp = CompareCommand.Number("--warm-up", "Seconds of load on each cluster before it gets its keys.", 40, 0, 3600);
        var dynamo = CompareCommand.OneBuild();
        var command = new Command("keys", $"Measures requests for any of many keys, in turn with a cluster of {Keys.Count} keys.") { engine, keys, rounds, warmUp, dynamo };
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed.GetValue(engine)!, Build.Parse(parsed.GetValue(dynamo)!), parsed.GetValue(keys), parsed.GetValue(rounds), parsed.GetValue(warmUp), cancellation));
        return command;
    }

    private static async Task RunAsync(string engine, Build build, int keys, int rounds, int warmUp, CancellationToken cancellation)
    {
        using var frames = new FrameFolder();
        await using var many = await Peer.StartWithEngineAsync(engine, build, ValueBytes, frames, cancellation);
        // Before it is filled, so that the runtime sees the same in both clusters.
        await many.WarmUpAsync(Orders, warmUp, cancellation);
        var filled = await many.RunAsync(new LoadOrder(Operation.Put, InFlight, 0, FillSeconds, IsFill: true) { KeyCount = keys, IsForgetful = true }, cancellation);
        if (filled.AllOperations < keys) throw new BenchException($"the cluster could not be filled: {filled.FirstError}");
        many.Pause();
        await using var few = await Peer.StartWithEngineAsync(engine, build, ValueBytes, frames, cancellation);
        await few.WarmUpAsync(Orders, warmUp, cancellation);
        few.Pause();
        var pairs = new List<Pair>();
        for (var round = -FirstRounds; round < rounds; round++)
        {
            foreach (var order in Orders)
            {
                var pair = new Pair(order.Operation, await TurnAsync(few, order, cancellation), await TurnAsync(many, order with { KeyCount = keys }, cancellation));
                if (round >= 0) pairs.Add(pair);
            }
        }
        Console.WriteLine($"""
            The {engine} engine, values of {ValueBytes} bytes, {InFlight} requests in flight: {Keys.Count:n0} keys → {keys:n0}, taken at random. Medians of {rounds} turns of a second.

            | | operations a second | ratio | CPU of the nodes | ratio | p99 | p99.9 | failed |
            |---|---|---|---|---|---|---|---|
            """);
        foreach (var ofOperation in pairs.GroupBy(p => p.Operation)) Console.WriteLine(Row([.. ofOperation]));
    }

    private static async Task<Turn> TurnAsync(Peer nodes, LoadOrder order, CancellationToken cancellation)
    {
        var before = nodes.CpuOfNodes();
        var load = await nodes.TurnAsync(() => nodes.RunAsync(order, cancellation));
        return new Turn(load, (nodes.CpuOfNodes() - before).TotalMicroseconds / Math.Max(1, load.AllOperations));
    }

    private static string Row(Pair[] pairs)
    {
        string Both(Func<Turn, double> figure, string form) => $"{Markdown.Median(pairs, p => figure(p.Few)).ToString(form)} → {Markdown.Median(pairs, p => figure(p.Many)).ToString(form)}";
        string Ratio(Func<Turn, double> figure) => $"{Markdown.Median(pairs, p => figure(p.Many) / figure(p.Few)):0.00}";
        return string.Join(" | ",
            pairs[0].Operation == Operation.Put ? "| get and put" : "| get", Both(t => t.Load.PerSecond, "0"), Ratio(t => t.Load.PerSecond), $"{Both(t => t.CpuUs, "0.0")} µs", Ratio(t => t.CpuUs),
            $"{Both(t => t.Load.P99Us / 1000, "0.0")} ms", $"{Both(t => t.Load.P999Us / 1000, "0.0")} ms", $"{pairs.Sum(p => p.Few.Load.Errors)} → {pairs.Sum(p => p.Many.Load.Errors)} |");
    }

    /// <param name="CpuUs">Of all nodes, for an operation.</param>
    private sealed record Turn(LoadResult Load, double CpuUs);

    private sealed record Pair(Operation Operation, Turn Few, Turn Many);
}
