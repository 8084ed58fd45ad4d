using Dynamo.Core.Measurement;
using Dynamo.Core.Requests;
using Dynamo.Protocol;

namespace Dynamo.Actors.Telemetry;

/// <summary>Measures the requests of clients that the node coordinates. One writer, the coordinator; anyone may read.</summary>
public sealed class RequestMeter
{
    /// <summary>Buckets that metrics name. Clients make buckets as they like, and each name costs a monitor some dozens of series.</summary>
    public const int MaxBuckets = 50;

    private const string OtherBuckets = "(other)";
    private readonly HashSet<string> _buckets = new(StringComparer.Ordinal);
    private readonly long[] _latencies = new long[LatencyClasses.BoundsMs.Length];
    private volatile CoordinatorLoad _load = CoordinatorLoad.None;
    private long _gets;
    private long _puts;
    private long _failed;

    /// <summary>Requests since the node started.</summary>
    public RequestFigures Now => new(Volatile.Read(ref _gets), Volatile.Read(ref _puts), Volatile.Read(ref _failed), [.. _latencies]);

    /// <summary>As of the last second.</summary>
    public CoordinatorLoad Load
    {
        get => _load;
        set => _load = value;
    }

    /// <summary>A client is told the outcome of its request.</summary>
    /// <param name="count">So many requests of the same kind and bucket had this outcome together.</param>
    public void Answered(ClientRequest request, Outcome outcome, TimeSpan latency, int count = 1)
    {
        // The client asks another node.
        if (outcome.IsRefusal) return;
        Count(ref request is PutRequest ? ref _puts : ref _gets, count);
        if (outcome.IsFailure) Count(ref _failed, count);
        Count(ref _latencies[LatencyClasses.Of(latency)], count);
        if (!NodeMetrics.RequestDuration.Enabled) return;
        var bucket = BucketTag(request.Key.Bucket);
        ReadOnlySpan<KeyValuePair<string, object?>> tags = [new("operation", request.Operation), bucket, new("outcome", WordOf(outcome))];
        for (var i = 0; i < count; i++) NodeMetrics.RequestDuration.Record(latency.TotalSeconds, tags);
        if (outcome is Outcome.Found found && request is GetRequest) NodeMetrics.Siblings.Record(found.Merged.Siblings.Length, bucket);
    }

    /// <summary>The bucket's name, or one name for all beyond the first <see cref="MaxBuckets"/>.</summary>
    public KeyValuePair<string, object?> BucketTag(string bucket) =>
        new("bucket", _buckets.Contains(bucket) || (_buckets.Count < MaxBuckets && _buckets.Add(bucket)) ? bucket : OtherBuckets);

    private static string WordOf(Outcome outcome) => outcome switch
    {
        Outcome.Found or Outcome.Stored => "ok",
        Outcome.NotMet or Outcome.OwnStoreLate => "quorum-not-met",
        Outcome.NotStored => "not-stored",
        _ => "rejected",
    };

    private static void Count(ref long counter, int more) => Volatile.Write(ref counter, counter + more);
}
