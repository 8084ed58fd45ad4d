namespace Dynamo.Bench.Tail;

/// <summary>The windows of one event and system, from all runs.</summary>
internal sealed record TailResult(string Event, string Series, IReadOnlyList<TailRow> Runs)
{
    public Spread P999 => SpreadOf(run => run.Result.All.P999);

    public Spread Failed => SpreadOf(run => run.Result.All.Failed);

    public static TailResult[] Of(IEnumerable<TailRow> rows) => [.. rows.GroupBy(row => (row.Event, row.Series))
        .Select(runs => new TailResult(runs.Key.Event, runs.Key.Series, [.. runs]))];

    public Spread SpreadOf(Func<TailRow, double> figure) => Spread.Of(Runs.Select(figure));
}
