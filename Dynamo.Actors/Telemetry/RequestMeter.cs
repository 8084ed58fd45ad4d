using System.Collections.Concurrent;
using Dynamo.Core.Measurement;
using Dynamo.Core.Requests;
using Dynamo.Protocol;

namespace Dynamo.Actors.Telemetry;

/// <summary>Measures the requests of clients that the node coordinates. Thread-safe.</summary>
internal sealed class RequestMeter
{
    /// <summary>Buckets that metrics name. Clients make buckets as they like, and each name costs a monitor some dozens of series.</summary>
    public const int MaxBuckets = 50;

    private const string OtherBuckets = "(other)";
    private readonly ConcurrentDictionary<string, bool> _buckets = new(StringComparer.Ordinal);
    private readonly long[] _latencies = new long[LatencyClasses.BoundsMs.Length];
    private readonly ConcurrentDictionary<int, CoordinatorLoad> _loads = [];
    private int _named;
    private long _gets;
    private long _puts;
    private long _failed;

    /// <summary>Requests since the node started.</summary>
    public RequestFigures Now => new(Volatile.Read(ref _gets), Volatile.Read(ref _puts), Volatile.Read(ref _failed), [.. _latencies]);

    /// <summary>The sum of the coordinators' latest reports.</summary>
    public CoordinatorLoad Load => new(
        _loads.Values.Sum(load => load.InFlight), _loads.Values.Sum(load => load.Limit),
        _loads.Values.SelectMany(load => load.Queues).AggregateBy(q => q.Key, 0, (sum, q) => sum + q.Value).ToDictionary());

    public void Report(int coordinator, CoordinatorLoad load) => _loads[coordinator] = load;

    /// <summary>A client is told the outcome of its request.</summary>
    public void Answered(ClientRequest request, Outcome outcome, TimeSpan latency)
    {
        // The client asks another node.
        if (outcome.IsRefusal) return;
        Interlocked.Increment(ref request is WriteRequest ? ref _puts : ref _gets);
        if (outcome.IsFailure) Interlocked.Increment(ref _failed);
        Interlocked.Increment(ref _latencies[LatencyClasses.Of(latency)]);
        if (!NodeMetrics.RequestDuration.Enabled) return;
        var bucket = BucketTag(request.Key.Bucket);
        ReadOnlySpan<KeyValuePair<string, object?>> tags = [new("operation", request.Operation), bucket, new("outcome", WordOf(outcome))];
        NodeMetrics.RequestDuration.Record(latency.TotalSeconds, tags);
        if (outcome is Outcome.Found found && request is GetRequest) NodeMetrics.Siblings.Record(found.Merged.Siblings.Length, bucket);
    }

    /// <summary>The bucket's name, or one name for all beyond the first <see cref="MaxBuckets"/>.</summary>
    public KeyValuePair<string, object?> BucketTag(string bucket) =>
        new("bucket", _buckets.ContainsKey(bucket) || TryName(bucket) ? bucket : OtherBuckets);

    private bool TryName(string bucket)
    {
        if (Volatile.Read(ref _named) >= MaxBuckets) return false;
        if (_buckets.TryAdd(bucket, true)) Interlocked.Increment(ref _named);
        return true;
    }

    private static string WordOf(Outcome outcome) => outcome switch
    {
        Outcome.Found or Outcome.Stored => "ok",
        Outcome.NotMet or Outcome.OwnStoreLate => "quorum-not-met",
        Outcome.NotStored => "not-stored",
        _ => "rejected",
    };
}
