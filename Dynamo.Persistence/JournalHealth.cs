using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Client.Telemetry;
using Dynamo.Persistence.Sequencing;

namespace Dynamo.Persistence;

/// <summary>Reports the sequencer's lag and the waiting purges, in the health check and as a metric.</summary>
internal static class JournalHealth
{
    // Each running journal, with its bucket.
    private static readonly ConditionalWeakTable<Backend, string> Running = [];

    static JournalHealth() => MeasuredRequest.Meter.CreateObservableGauge(
        "dynamo.persistence.sequencer.lag", MeasureLags, "s", "Time since every event of a journal had an offset.");

    public static void Start(Backend backend) => Running.AddOrUpdate(backend, backend.Settings.Bucket);

    public static void Stop(Backend backend) => Running.Remove(backend);

    /// <summary>At worst degraded, since actors persist without a sequencer. Null: there is nothing to report.</summary>
    public static PersistenceHealthCheckResult? Of(Backend backend)
    {
        var lag = LagOf(backend);
        var failure = backend.Standby?.Failure;
        var isDegraded = lag > SequencerLag.MaxHealthy || failure is DynamoBadRequestException;
        List<string> findings = [];
        if (backend.Purger.Waited is { } waited)
            findings.Add($"the oldest purge has waited for the sequencer for {waited.TotalSeconds:0} s");
        if (lag is { } time)
        {
            var text = $"the sequencer lags by {time.TotalSeconds:0.0} s";
            findings.Add(isDegraded && failure is not null ? $"{text}: {failure.Message}" : text);
        }
        if (findings.Count == 0) return null;
        var description = string.Join("; ", findings);
        return isDegraded || backend.Purger.IsOverdue
            ? new(PersistenceHealthStatus.Degraded, description, failure)
            : new(PersistenceHealthStatus.Healthy, description);
    }

    // A standby sees every heartbeat for as long as the journal runs, and the watcher only while there are queries.
    private static TimeSpan? LagOf(Backend backend) => backend.Standby?.Lag ?? backend.Watcher.Lag;

    private static IEnumerable<Measurement<double>> MeasureLags()
    {
        foreach (var (backend, bucket) in Running)
        {
            if (LagOf(backend) is { } lag) yield return new(lag.TotalSeconds, [new("bucket", bucket)]);
        }
    }
}
