using System.Diagnostics.Metrics;
using Dynamo.Core.Gossip;
using Dynamo.Protocol;

namespace Dynamo.Actors.Telemetry;

/// <summary>
/// What happens on the node, as metrics under the meter <see cref="MeterName"/>; what state it is in, Node/NodeGauges.cs shows. All are in docs/reference/metrics.md.
/// </summary>
internal static class NodeMetrics
{
    public const string MeterName = "Dynamo";

    /// <summary>All that a node's process measures: this meter, those of store, network and client, and the runtime's own.</summary>
    public static readonly string[] Meters = [MeterName, $"{MeterName}.*", "System.Runtime"];

    /// <summary>Has a series per bucket, and HTTP callers choose the buckets' names. So nodes drop this instrument.</summary>
    internal const string Dropped = Client.Telemetry.DatabaseConventions.OperationDuration;

    /// <summary>Room for the few series of a runtime's instrument, such as one for each generation of the heap.</summary>
    private const int FewSeries = 16;

    // Instruments whose names begin so have no labels, or a few fixed ones.
    private static readonly string[] WithFewSeries =
    [
        "dynamo.anti_entropy.", "dynamo.memory.", "dynamo.partitions.", "dynamo.store.", "dynamo.transfers.",
        "dynamo.remoting.bytes.", "dynamo.remoting.frames.", "dynamo.remoting.receives", "dynamo.remoting.sends",
        "dotnet.gc.", "dotnet.jit.", "dotnet.process.", "dotnet.thread_pool.",
    ];

    /// <summary>Null: OpenTelemetry's SDK is on.</summary>
    internal static string? WhyNotExported =>
        bool.TryParse(Environment.GetEnvironmentVariable("OTEL_SDK_DISABLED"), out var isDisabled) && isDisabled
            ? "OTEL_SDK_DISABLED is true, so /metrics is empty and nothing is exported: unset it for this process"
            : null;

    /// <summary>OpenTelemetry allocates room for 2,000 series of each instrument, which would take 25 MB in all.</summary>
    /// <returns>Null: the instrument keeps that default.</returns>
    internal static int? MaxSeriesOf(string instrument) =>
        WithFewSeries.Any(prefix => instrument.StartsWith(prefix, StringComparison.Ordinal)) ? FewSeries : null;

    private static readonly Meter Meter = new(MeterName, ProductVersion.Text);

    /// <summary>Time from a request's arrival at its coordinator to the answer, by operation, bucket and outcome.</summary>
    public static readonly Histogram<double> RequestDuration = Meter.CreateHistogram(
        "dynamo.request.duration", "s",
        "Latency at the coordinator. A page of a batch or a bulk call counts once, as get-page or put-page. Labels: "
        + "operation, bucket, outcome.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5] });

    /// <summary>Values that a get found, by bucket.</summary>
    public static readonly Histogram<int> Siblings = Meter.CreateHistogram(
        "dynamo.get.siblings", "{sibling}",
        "Siblings per get, including tombstones. High if writers omit contexts. Labels: bucket.",
        advice: new InstrumentAdvice<int> { HistogramBucketBoundaries = [0, 1, 2, 5, 10, 20, 50, 100] });

    /// <summary>Requests that were answered with a failure, by its kind.</summary>
    public static readonly EventCounter<FailureKind> RequestFailures =
        new(Meter, "dynamo.request.failures", "{request}",
            "Failed or rejected requests. The reasons wrong-node and condition-failed are normal.", "reason");

    public static readonly Counter<long> Detours = Meter.CreateCounter<long>(
        "dynamo.coordinator.detours", "{write}", "Writes relayed to another replica because the local store lagged.");

    /// <summary>Writes that left a key with more siblings than its bucket's `warn-siblings`, by bucket.</summary>
    public static readonly Counter<long> SiblingWarnings = Meter.CreateCounter<long>(
        "dynamo.siblings.warnings", "{write}",
        "Writes that exceeded their bucket's warn-siblings. 'dynamo admin top' names the key. Labels: bucket.");

    /// <summary>Writes that came to this node's store, by cause.</summary>
    public static readonly EventCounter<WriteCause> Writes =
        new(Meter, "dynamo.replica.writes", "{write}",
            "Writes that the store received, by cause. A refill counts as anti-entropy, and a restore as transfer.", "cause");

    internal static readonly EventCounter FeedReads =
        new(Meter, "dynamo.feed.reads", "{key}", "States of keys that this node has read for feed consumers.");

    public static readonly EventCounter DamagedRecords = new(Meter, "dynamo.store.damaged", "{record}",
        "Distinct corrupt records found in the store, up to 1,000.");

    public static readonly EventCounter Exchanges = new(Meter, "dynamo.anti_entropy.exchanges", "{exchange}", "Anti-entropy exchanges, including failed ones.");

    public static readonly EventCounter FailedExchanges = new(Meter, "dynamo.anti_entropy.failures", "{exchange}",
        "Anti-entropy exchanges that failed.");

    public static readonly EventCounter KeysDiffering = new(Meter, "dynamo.anti_entropy.differences", "{key}", "Keys that differed between this node and another owner, and were repaired.");

    public static readonly EventCounter PartitionsReceived = new(Meter, "dynamo.transfers.received", "{partition}",
        "Partitions that ring changes have moved here.");

    public static readonly EventCounter BytesReceived = new(Meter, "dynamo.transfers.io", "By", "Bytes of keys and values that came in transfers of partitions.");

    /// <summary>See <see cref="Core.FailureDetection.LocalHealth"/>.</summary>
    public static readonly Gauge<int> HealthScore = Meter.CreateGauge<int>("dynamo.health.score", "{point}", "Local health score: 0 is healthy; at 8, failure detection timeouts are nine times longer.");

    /// <summary>Gossip messages that were refused, by reason.</summary>
    public static readonly EventCounter<Refusal> GossipRefused =
        new(Meter, "dynamo.gossip.refused", "{message}",
            "Rejected gossip messages. The log names the node and the setting.", "reason");

    internal static readonly EventCounter<LogLineKind> DroppedLogLines =
        new(Meter, "dynamo.log.dropped", "{line}",
            "Log lines of the kind ordinary, audit or exit that were dropped because the output failed or stalled.", "kind");

    internal static readonly EventCounter RefusedConnections =
        new(Meter, "dynamo.http.connections.refused", "{connection}",
            "HTTP connections that were refused at a limit. See docs/reference/limits.md.");

    /// <summary>Second live nodes with a member's name, by name.</summary>
    public static readonly Counter<long> NameConflicts = Meter.CreateCounter<long>("dynamo.members.name_conflicts", "{node}",
        "Live nodes found with a duplicate name. Labels: node.");
}
