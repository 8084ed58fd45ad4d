namespace Dynamo.Bench.WarmUp;

/// <summary>Prints the curves of one load, with a column for each kind of start and build.</summary>
internal sealed class CurveTable(CurveLoad load, int step)
{
    private readonly List<Column> _columns = [];

    /// <param name="runs">The fresh curve of each run, and the curve after its restart.</param>
    public void Add(Build build, IReadOnlyList<(Curve Fresh, Curve Restarted)> runs)
    {
        var label = build.Label ?? Build.Here;
        var fresh = Curve.MedianOf([.. runs.Select(run => run.Fresh)]);
        var restarted = Curve.MedianOf([.. runs.Select(run => run.Restarted)]);
        _columns.Add(new($"Three fresh, {label}", fresh, fresh.WarmRate));
        if (restarted.Points.Count > 0) _columns.Add(new($"One restarted, {label}", restarted, fresh.WarmRate));
    }

    public void Print()
    {
        MarkdownTable.Begin([$"{load.Title}: per second; µs of node CPU each", .. _columns.Select(c => c.Heading)]);
        for (var point = 0; point < _columns.Max(column => column.Curve.Points.Count); point++)
            Row($"{(point + 1) * step} s", column => PointOf(column.Curve, point));
        Row("Rate of the last quarter", column => $"{column.Curve.WarmRate:N0}");
        Row($"Seconds to {Curve.WarmShare:P0} of the warm rate", SecondsToWarm);
    }

    private static string PointOf(Curve curve, int point) => point < curve.Points.Count ? $"{curve.Points[point]}" : "";

    private string SecondsToWarm(Column column) =>
        column.Curve.StepsToReach(column.WarmRate) is { } steps ? $"{steps * step}" : "not reached";

    private void Row(string name, Func<Column, string> cell) => MarkdownTable.Row([name, .. _columns.Select(cell)]);

    /// <param name="WarmRate">The rate at the end of the build's fresh curve, which is also that before the restart.</param>
    private sealed record Column(string Heading, Curve Curve, double WarmRate);
}
