using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Client.Telemetry;
using Dynamo.Persistence.Sequencing;

namespace Dynamo.Persistence;

/// <summary>Reports blocked ids, waiting purges and the sequencer's lag in the health check and a metric.</summary>
internal static class JournalHealth
{
    private const int MaxNamedIds = 10;

    // Each running journal, with its bucket.
    private static readonly ConditionalWeakTable<Backend, string> Running = [];

    static JournalHealth() => MeasuredRequest.Meter.CreateObservableGauge(
        "dynamo.persistence.sequencer.lag", MeasureLags, "s", "Time since every event of a journal had an offset.");

    public static void Start(Backend backend) => Running.AddOrUpdate(backend, backend.Settings.Bucket);

    public static void Stop(Backend backend) => Running.Remove(backend);

    /// <returns>Null: there is nothing to report.</returns>
    public static async Task<PersistenceHealthCheckResult?> CheckAsync(Backend backend, CancellationToken cancellation)
    {
        if (backend.Standby is null && !backend.Watcher.WasUsed) return Of(backend, blocked: []);
        try
        {
            // One more shows whether the list is complete.
            var ids = BlockedIds.ListAsync(backend.Records, firstPage: MaxNamedIds + 1).Take(MaxNamedIds + 1);
            return Of(backend, await ids.ToListAsync(cancellation).ConfigureAwait(false));
        }
        catch (DynamoException e)
        {
            return new(PersistenceHealthStatus.Unhealthy, e.Message, e);
        }
    }

    // At worst degraded, since actors persist without a sequencer.
    private static PersistenceHealthCheckResult? Of(Backend backend, List<string> blocked)
    {
        var lag = LagOf(backend);
        var failure = backend.Standby?.Failure;
        var isDegraded = lag > SequencerLag.MaxHealthy || failure is DynamoBadRequestException;
        List<string> findings = [];
        if (blocked.Count > 0) findings.Add(DescriptionOf(blocked));
        if (backend.Purger.Waited is { } waited)
            findings.Add($"the oldest purge has waited for the sequencer for {waited.TotalSeconds:0} s");
        if (lag is { } time)
        {
            var text = $"the sequencer lags by {time.TotalSeconds:0.0} s";
            findings.Add(isDegraded && failure is not null ? $"{text}: {failure.Message}" : text);
        }
        if (findings.Count == 0) return null;
        var description = string.Join("; ", findings);
        return isDegraded || blocked.Count > 0 || backend.Purger.IsOverdue
            ? new(PersistenceHealthStatus.Degraded, description, failure)
            : new(PersistenceHealthStatus.Healthy, description);
    }

    private static string DescriptionOf(List<string> blocked)
    {
        var named = string.Join(", ", blocked.Take(MaxNamedIds).Select(id => $"'{id}'"));
        var more = blocked.Count > MaxNamedIds ? " and more ids" : "";
        return $"queries miss the new events of {named}{more}, because earlier ones are lost or damaged: "
            + $"call {nameof(DynamoJournalAdmin)}.{nameof(DynamoJournalAdmin.RepairAsync)}, first as a dry run";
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
