using System.Collections.Immutable;

namespace Dynamo.Core.Measurement;

/// <summary>Latencies are counted in fixed classes, each longer than the one before by the square root of two: figures of several nodes and times add up.</summary>
internal static class LatencyClasses
{
    /// <summary>The longest latency in each class, in milliseconds, from a sixteenth to a minute and a half. The last class also has whatever takes longer.</summary>
    public static readonly ImmutableArray<double> BoundsMs = [.. Enumerable.Range(0, 42).Select(c => Math.Pow(2, c / 2.0) / 16)];

    /// <summary>The class that a latency belongs to.</summary>
    public static int Of(TimeSpan latency)
    {
        // The exponent names a pair of classes, or the bound just below them.
        var ms = latency.TotalMilliseconds;
        if (ms <= BoundsMs[0]) return 0;
        var found = Math.Min(2 * Math.ILogB(ms / BoundsMs[0]), BoundsMs.Length - 1);
        while (found < BoundsMs.Length - 1 && BoundsMs[found] < ms) found++;
        return found;
    }

    /// <summary>The latency that a share of all does not exceed, in milliseconds, as if the latencies of one class were spread evenly.</summary>
    /// <param name="counts">The number of latencies in each class.</param>
    /// <param name="share">0.99 for the 99th percentile.</param>
    /// <returns>0 when there are no latencies.</returns>
    public static double PercentileMs(ReadOnlySpan<long> counts, double share)
    {
        var all = 0L;
        foreach (var count in counts) all += count;
        var left = Math.Max(1, Math.Ceiling(all * share));
        for (var c = 0; c < counts.Length; c++)
        {
            if (left > counts[c])
            {
                left -= counts[c];
                continue;
            }
            var from = c == 0 ? 0 : BoundsMs[c - 1];
            return from + ((BoundsMs[c] - from) * left / counts[c]);
        }
        return 0;
    }
}
