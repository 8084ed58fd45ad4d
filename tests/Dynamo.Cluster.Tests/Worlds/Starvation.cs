using System.Text.RegularExpressions;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// Decides whether a lack of CPU explains a failure. That takes three pieces of evidence: a delay that can cause such
/// a failure, a long run queue during that delay, and unrelated requests that were slow too. A delay on an idle machine
/// or beside fast requests is the product's, and so is a prompt failure on a busy machine.
/// </summary>
/// <param name="log">The nodes' log lines.</param>
/// <param name="requests">All requests, also those that succeeded.</param>
internal sealed partial class Starvation(
    IReadOnlyList<QueueSample> queue, IReadOnlyList<LogLine> log, IReadOnlyList<Operation> requests)
{
    /// <summary>With this many runnable threads per CPU, a thread waits for as long as it runs.</summary>
    public const double LongQueue = 2;

    // In seconds. The default dynamo.request.replica-timeout is the shortest timer that can fail a request.
    private const double ShortestTimeout = 0.5;

    // In seconds. Requests that are faster than this leave a wide margin to every timeout.
    private const double SlowRequest = ShortestTimeout / 5;

    // In seconds. The failure detector suspects a node after a silence of about this length.
    private const double DetectionTime = 2;

    /// <returns>The evidence. Null: the machine does not explain the failure.</returns>
    public string? EvidenceFor(Failure failure)
    {
        if (failure.Class is FailureClass.Permanent or FailureClass.AtLimit) return null;
        var key = failure.Request?.Key;
        if (StarvedWait(failure.Start, failure.End, key) is { } own) return $"it waited {own}";
        var since = failure.Start - Outage.Aftermath;
        foreach (var line in log.Where(line => since <= line.At && line.At <= failure.End + DetectionTime))
        {
            if (SilenceOf(line) is { } silence && StarvedWait(line.At - silence, line.At, key) is { } wait)
                return $"{line.Node} reported a silence of {wait}";
        }
        if (failure.Class != FailureClass.AtLoweredLimit) return null;
        return requests.Where(request => since <= request.End && request.Start <= failure.End)
            .Select(request => StarvedWait(request.Start, request.End, request.Key)).OfType<string>()
            .Select(wait => $"another request waited {wait}").FirstOrDefault();
    }

    /// <summary>The mean number of runnable threads per CPU.</summary>
    public double QueueBetween(double from, double to) =>
        queue.Where(sample => from <= sample.At && sample.At <= to).Select(sample => sample.PerCpu).DefaultIfEmpty().Average();

    private string? StarvedWait(double from, double to, Key? key)
    {
        if (to - from < ShortestTimeout) return null;
        var length = QueueBetween(from, to);
        if (length < LongQueue) return null;
        var latency = UnrelatedLatency(from, to, key);
        if (latency < SlowRequest) return null;
        return $"{to - from:0.0} s with {length:0.0} runnable threads per CPU and other requests of {latency:0.0} s";
    }

    // The median of the requests in flight on other keys and collections, or 0 if there were none.
    // A prompt failure is left out, because it does not show how fast a request was served.
    private double UnrelatedLatency(double from, double to, Key? key)
    {
        var latencies = requests
            .Where(request => request.Start <= to && from <= request.End)
            .Where(request => request.Key.Bucket != key?.Bucket || request.Key.Collection != key.Collection)
            .Where(request => request.Error is null || request.End - request.Start >= SlowRequest)
            .Select(request => request.End - request.Start).Order().ToArray();
        return latencies.Length == 0 ? 0 : latencies[(latencies.Length - 1) / 2];
    }

    // The seconds for which the node itself, or a peer that it watches, did not run. Null: the line reports neither.
    private static double? SilenceOf(LogLine line)
    {
        if (Pause().Match(line.Text) is { Success: true } pause) return int.Parse(pause.Groups[1].Value) / 1000d;
        return Suspicion().IsMatch(line.Text) ? DetectionTime : null;
    }

    [GeneratedRegex(@"this node was paused for (\d+) ms")]
    private static partial Regex Pause();

    [GeneratedRegex("is believed down|is unreachable from this node|suspects this node")]
    private static partial Regex Suspicion();
}
