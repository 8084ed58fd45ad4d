using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Client.Telemetry;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Reports <see cref="Standby.Lag"/> as a metric and in the health check.</summary>
internal static class SequencerLag
{
    private static readonly TimeSpan MaxHealthy = TimeSpan.FromSeconds(30);

    // Each with its bucket.
    private static readonly ConditionalWeakTable<Standby, string> Running = [];

    static SequencerLag() => MeasuredRequest.Meter.CreateObservableGauge(
        "dynamo.persistence.sequencer.lag",
        () => Running.Select(pair => new Measurement<double>(pair.Key.Lag.TotalSeconds, [new("bucket", pair.Value)])),
        "s", "Time since every event of a journal had an offset.");

    /// <summary>Runs a standby, which has a metric meanwhile.</summary>
    public static async Task RunMeasuredAsync(Standby standby, string bucket, CancellationToken stop)
    {
        Running.Add(standby, bucket);
        await standby.RunAsync(stop).ConfigureAwait(false);
        Running.Remove(standby);
    }

    /// <summary>At worst degraded, since actors persist without a sequencer.</summary>
    public static PersistenceHealthCheckResult HealthOf(Standby standby)
    {
        var (lag, failure) = (standby.Lag, standby.Failure);
        var text = $"the sequencer lags by {lag.TotalSeconds:0.0} s";
        if (lag <= MaxHealthy && failure is not DynamoBadRequestException) return new(PersistenceHealthStatus.Healthy, text);
        return new(PersistenceHealthStatus.Degraded, failure is null ? text : $"{text}: {failure.Message}", failure);
    }
}
