using System.Collections.Immutable;

namespace Dynamo.Core.Measurement;

/// <summary>The requests that a node has coordinated and answered since it started. Two readings show what happened between them.</summary>
/// <param name="Gets">Gets, failed ones included.</param>
/// <param name="Puts">Puts, deletes and updates, failed ones included.</param>
/// <param name="Failed">Those of them that failed for want of answers, time or a working store; a mistake of the client's is no failure.</param>
/// <param name="Latencies">How many were answered how fast, by <see cref="LatencyClasses"/>.</param>
internal sealed record RequestFigures(long Gets, long Puts, long Failed, ImmutableArray<long> Latencies)
{
    public static readonly RequestFigures None = new(0, 0, 0, [.. new long[LatencyClasses.BoundsMs.Length]]);

    /// <summary>The requests between an earlier reading and this one; if the node restarted between them, those since then.</summary>
    public RequestFigures Since(RequestFigures earlier) => Gets < earlier.Gets || Puts < earlier.Puts ? this : new(
        Gets - earlier.Gets, Puts - earlier.Puts, Failed - earlier.Failed, [.. Latencies.Zip(earlier.Latencies, (now, then) => now - then)]);

    /// <summary>The requests of two nodes together.</summary>
    public RequestFigures Plus(RequestFigures other) =>
        new(Gets + other.Gets, Puts + other.Puts, Failed + other.Failed, [.. Latencies.Zip(other.Latencies, (one, two) => one + two)]);

    /// <inheritdoc cref="LatencyClasses.PercentileMs"/>
    public double PercentileMs(double share) => LatencyClasses.PercentileMs(Latencies.AsSpan(), share);
}
