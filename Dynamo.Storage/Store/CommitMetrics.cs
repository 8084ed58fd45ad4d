using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Dynamo.Storage.Store;

/// <summary>The store's transactions, as metrics under the meter <c>Dynamo.Storage</c>. All are in docs/reference/metrics.md.</summary>
internal sealed class CommitMetrics : IDisposable
{
    private readonly Meter _meter = new("Dynamo.Storage");
    private readonly Histogram<double> _duration;
    private readonly Histogram<int> _writes;

    public CommitMetrics(CommitQueue queue)
    {
        _duration = _meter.CreateHistogram(
            "dynamo.store.commit.duration", "s", "Time of a transaction of the store, its sync included.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5] });
        _writes = _meter.CreateHistogram(
            "dynamo.store.commit.writes", "{write}", "Writes that a transaction of the store took together.",
            advice: new InstrumentAdvice<int> { HistogramBucketBoundaries = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 4096] });
        _meter.CreateObservableGauge("dynamo.store.queue", () => queue.Writes, "{write}", "Writes that wait for the store's current transaction.");
    }

    /// <param name="began">A timestamp of <see cref="Stopwatch"/>.</param>
    public void Committed(long began, int writes)
    {
        _duration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds);
        _writes.Record(writes);
    }

    public void Dispose() => _meter.Dispose();
}
