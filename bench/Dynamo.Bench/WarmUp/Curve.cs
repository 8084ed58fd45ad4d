namespace Dynamo.Bench.WarmUp;

/// <param name="NodeCpuUs">The CPU time of all nodes per request.</param>
internal readonly record struct CurvePoint(double Rate, double NodeCpuUs, long Errors)
{
    public override string ToString() => $"{Rate:N0}; {NodeCpuUs:N0}{(Errors > 0 ? $"; {Errors:N0} failed" : "")}";
}

/// <summary>The rate of a load in equal steps after a start.</summary>
internal sealed record Curve(IReadOnlyList<CurvePoint> Points)
{
    public const double WarmShare = 0.8;

    /// <summary>The median rate of the last quarter of the steps.</summary>
    public double WarmRate => Spread.Of(Points.TakeLast((Points.Count + 3) / 4).Select(point => point.Rate)).Median;

    /// <summary>The number of steps up to the end of the first one that has <see cref="WarmShare"/> of a rate.</summary>
    /// <returns>Null: no step has.</returns>
    public int? StepsToReach(double warmRate)
    {
        var slow = Points.TakeWhile(point => point.Rate < WarmShare * warmRate).Count();
        return slow < Points.Count ? slow + 1 : null;
    }

    /// <summary>The median of each step, with the failures of all runs.</summary>
    public static Curve MedianOf(IReadOnlyList<Curve> runs) =>
        new([.. runs[0].Points.Select((_, step) => MedianOf([.. runs.Select(run => run.Points[step])]))]);

    private static CurvePoint MedianOf(CurvePoint[] points) => new(
        Spread.Of(points.Select(point => point.Rate)).Median,
        Spread.Of(points.Select(point => point.NodeCpuUs)).Median,
        points.Sum(point => point.Errors));
}
