namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>A node's medians of one gauge in the second and in the last quarter of a run. NaN: there is no sample.</summary>
internal sealed record Drift(string Node, Gauge Gauge, double Second, double Last)
{
    public const double Tolerance = 0.2;

    /// <summary>
    /// A shorter run is not judged. The caches must fill in the first quarter, and each later one must hold a whole
    /// cycle of events and several of the store's flushes and compactions.
    /// </summary>
    public const int MinJudgedMinutes = 120;

    private static readonly Gauge[] Judged = [Gauge.Memory, Gauge.Disk, Gauge.Descriptors, Gauge.Threads, Gauge.Records];

    public bool IsLevel => Math.Abs(Last - Second) <= Tolerance * Second;

    private double Change => (Last / Second) - 1;

    /// <param name="minutes">The length of the run.</param>
    public static Drift[] Of(IReadOnlyList<Sample> samples, IEnumerable<string> nodes, double minutes)
    {
        return
        [
            .. from gauge in Judged
               from node in nodes
               select new Drift(node, gauge, MedianOf(node, gauge, quarter: 2), MedianOf(node, gauge, quarter: 4)),
        ];

        double MedianOf(string node, Gauge gauge, int quarter) => Quantile.Of(
            0.5,
            from sample in samples
            where sample.Source == node && sample.Gauge == gauge
            where (int)Math.Ceiling(4 * sample.Minute / minutes) == quarter
            select sample.Value);
    }

    /// <summary>The drifts that fail a run of this length.</summary>
    public static Drift[] Failing(IEnumerable<Drift> drifts, int minutes) =>
        minutes < MinJudgedMinutes ? [] : [.. drifts.Where(drift => !drift.IsLevel)];

    public override string ToString() => double.IsNaN(Last - Second)
        ? $"{Gauge.Title} of {Node}: a quarter has no sample"
        : $"{Gauge.Title} of {Node}: {Second:0} in the second quarter, {Last:0} in the last ({Change:+0%;-0%;0%})";
}

internal static class Quantile
{
    /// <summary>The least value that this share of the values does not exceed. NaN: there are none.</summary>
    public static double Of(double share, IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted.Length == 0 ? double.NaN : sorted[(int)Math.Ceiling(share * sorted.Length) - 1];
    }
}
