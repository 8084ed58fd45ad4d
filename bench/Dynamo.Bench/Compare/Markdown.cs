using System.Text;

namespace Dynamo.Bench.Compare;

/// <summary>The outcome as Markdown: ratios, then each system's figures, all medians over the rounds; a ratio is the median of the rounds' ratios.</summary>
internal static class Markdown
{
    private const double IdleWorthNoting = 0.01;

    public static string Of(Outcome outcome, CompareOptions options)
    {
        var text = new StringBuilder();
        text.Append($"Three nodes and a client of each system, {Environment.ProcessorCount} cores, N=3 R=2 W=2, 10,000 keys, {options.ValueBytes} B values; ")
            .Append($"rounds: {options.Rounds}, {options.Seconds} s a system in turn, after {options.WarmUp} s of warm-up each. ")
            .Append($"Busy with other things meanwhile: {Median(outcome.Measurements, m => m.OthersCpu):0.00} cores.\n\n");
        Ratios(text, outcome);
        Figures(text, outcome);
        Notes(text, outcome);
        return text.ToString();
    }

    // Each build of the product against all other systems, and against the builds listed before it.
    private static void Ratios(StringBuilder text, Outcome outcome)
    {
        var pairs = outcome.Systems.SelectMany((system, at) => outcome.Systems.Where((other, otherAt) => otherAt < at || !Peer.IsProduct(other)).Select(other => (System: system, Other: other)))
            .Where(pair => Peer.IsProduct(pair.System)).ToArray();
        if (pairs.Length == 0) return;
        Line(text, ["operations/s", .. pairs.Select(p => $"{p.System} : {p.Other}"), .. pairs.Select(p => $"CPU, {p.System} : {p.Other}")]);
        Rule(text, 1 + (2 * pairs.Length));
        foreach (var row in outcome.Rows)
        {
            Line(text, [
                row.ToString(),
                .. pairs.Select(p => $"{Ratio(outcome, row, p.System, p.Other, m => m.Rate):0.00}"),
                .. pairs.Select(p => $"{Ratio(outcome, row, p.System, p.Other, m => m.NodeCpu + m.ClientCpu):0.00}"),
            ]);
        }
        text.Append('\n');
    }

    private static void Figures(StringBuilder text, Outcome outcome)
    {
        Line(text, ["", "system", "operations/s", "p50", "p99", "CPU nodes", "CPU client"]);
        Rule(text, 7);
        foreach (var row in outcome.Rows)
        {
            foreach (var system in outcome.Systems)
            {
                var rounds = outcome.Measurements.Where(m => m.Row == row && m.System == system).ToArray();
                Line(text, [
                    row.ToString(), system, $"{Spread.Of(rounds.Select(m => m.Rate))}",
                    Time(Median(rounds, m => m.P50Us)), Spread.Of(rounds.Select(m => m.P99Us)).Format(Time),
                    $"{Median(rounds, m => m.NodeCpu):0.0} µs", $"{Median(rounds, m => m.ClientCpu):0.0} µs",
                ]);
            }
        }
        text.Append("\nCPU is per operation, and of all three nodes together.\n");
    }

    private static void Notes(StringBuilder text, Outcome outcome)
    {
        foreach (var (system, cores) in outcome.IdleCores)
            if (cores > IdleWorthNoting) text.Append($"\n{system} used {cores:p1} of a core while idle.\n");
        foreach (var failed in outcome.Measurements.Where(m => m.Errors > 0).GroupBy(m => m.System))
            text.Append($"\n{failed.Key}: {failed.Sum(m => m.Errors)} requests failed. The first: {failed.First().FirstError}\n");
    }

    private static double Ratio(Outcome outcome, Row row, string system, string other, Func<Measurement, double> figure)
    {
        var others = outcome.Measurements.Where(m => m.Row == row && m.System == other).ToDictionary(m => m.Round, figure);
        return Median(outcome.Measurements.Where(m => m.Row == row && m.System == system).ToArray(), m => figure(m) / others[m.Round]);
    }

    private static double Median<T>(IEnumerable<T> rounds, Func<T, double> figure) =>
        Spread.Of(rounds.Select(figure)).Median;

    private static string Time(double us) => us < 1000 ? $"{us:0} µs" : $"{us / 1000:0.0} ms";

    private static void Line(StringBuilder text, IReadOnlyList<string> cells) => text.Append($"| {string.Join(" | ", cells)} |\n");

    private static void Rule(StringBuilder text, int columns) => text.Append('|').Insert(text.Length, "---|", columns).Append('\n');
}
