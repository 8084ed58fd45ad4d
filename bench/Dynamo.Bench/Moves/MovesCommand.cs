using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Moves;

/// <summary>`moves`: what a repair and a transfer cost the requests meanwhile.</summary>
internal static class MovesCommand
{
    private static readonly string Ids = string.Join(", ", Move.All.Select(m => m.Id));

    public static Command Create()
    {
        var engine = CompareCommand.Engine();
        var inFlight = CompareCommand.Number("--in-flight", "Requests under way at a time.", 64, 1, 1000);
        var rounds = CompareCommand.Number("--rounds", "Moves of each kind, with new clusters.", 1, 1, 100);
        var warmUp = CompareCommand.Number("--warm-up", "Seconds of load for each cluster, and at the beginning of a move, that are not measured.", 30, 0, 3600);
        var stored = CompareCommand.Number("--stored", $"Keys of {StoredData.ValueBytes} bytes in each cluster. More: a move lasts longer.", 80_000, 1, 10_000_000);
        var only = new Option<string?>("--only") { Description = $"The moves to measure, of {Ids}. Default: all." };
        var dynamo = CompareCommand.OneBuild();
        var command = new Command("moves", "Measures requests during a repair and a transfer, in turn with a cluster in which nothing moves.") { engine, inFlight, rounds, warmUp, stored, only, dynamo };
        command.SetAction(async (parsed, cancellation) =>
        {
            var moves = parsed.GetValue(only) is { } named ? CompareCommand.List("--only", named, Named) : Move.All;
            var build = Build.Parse(parsed.GetValue(dynamo)!);
            await using var admin = DynamoAdmin.Open();
            var twins = new Twins(admin, build, parsed.GetValue(engine)!, parsed.GetValue(inFlight), parsed.GetValue(stored), parsed.GetValue(warmUp), cancellation);
            Console.WriteLine($"""
                The {parsed.GetValue(engine)} engine, values of {Twins.ValueBytes} bytes, {parsed.GetValue(inFlight)} requests in flight: the cluster that a move leads to → one in which it is under way. Medians of turns of a second.

                | move | | progress | turns | requests a second | ratio | p99 | ratio | p99.9 | failed | keys moved in a turn |
                |---|---|---|---|---|---|---|---|---|---|---|
                """);
            foreach (var move in moves) await MeasureAsync(twins, move, parsed.GetValue(rounds));
        });
        return command;
    }

    private static Move Named(string id) => Move.All.FirstOrDefault(m => m.Id == id) ?? throw new UsageException($"--only {id}: there are {Ids}");

    private static async Task MeasureAsync(Twins twins, Move move, int rounds)
    {
        var turns = new List<Turn>();
        for (var round = 0; round < rounds; round++) turns.AddRange(await twins.MeasureAsync(move));
        if (turns.Count == 0) throw new BenchException($"{move.Name} was over before it was measured: give more keys (--stored) or a shorter --warm-up");
        // In halves: the two clusters are more alike in the second, when the last node serves most of its keys.
        foreach (var ofOperation in turns.GroupBy(t => t.Operation).OrderBy(g => g.Key))
            foreach (var half in ofOperation.OrderBy(t => t.Progress).Chunk((ofOperation.Count() + 1) / 2))
                Console.WriteLine(Row(move, half));
    }

    private static string Row(Move move, Turn[] turns)
    {
        double Median(Func<Turn, double> figure) => Markdown.Median(turns, figure);
        return string.Join(" | ",
            $"| {move.Name}", turns[0].Operation, $"{turns[0].Progress:0%} to {turns[^1].Progress:0%}", turns.Length,
            $"{Median(t => t.Calm.PerSecond):0} → {Median(t => t.Moving.PerSecond):0}", $"{Median(t => t.Moving.PerSecond / t.Calm.PerSecond):0.00}",
            $"{Median(t => t.Calm.P99Us) / 1000:0.0} → {Median(t => t.Moving.P99Us) / 1000:0.0} ms", $"{Median(t => t.Moving.P99Us / t.Calm.P99Us):0.00}",
            $"{Median(t => t.Calm.P999Us) / 1000:0.0} → {Median(t => t.Moving.P999Us) / 1000:0.0} ms",
            $"{turns.Sum(t => t.Calm.Errors)} → {turns.Sum(t => t.Moving.Errors)}", $"{Median(t => t.Keys):0} |");
    }
}
