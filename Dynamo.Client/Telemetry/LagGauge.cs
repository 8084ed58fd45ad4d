using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace Dynamo.Client.Telemetry;

/// <summary>A gauge with one series for each running consumer of a feed.</summary>
/// <typeparam name="T">The consumer. The gauge does not keep it alive.</typeparam>
internal sealed class LagGauge<T>
    where T : class
{
    private readonly ConditionalWeakTable<T, KeyValuePair<string, object?>[]> _running = [];

    public LagGauge(string name, string description, Func<T, TimeSpan> lagOf) => MeasuredRequest.Meter.CreateObservableGauge(
        name, () => _running.Select(one => new Measurement<double>(lagOf(one.Key).TotalSeconds, one.Value)), "s", description);

    public void Add(T consumer, KeyValuePair<string, object?>[] tags) => _running.Add(consumer, tags);

    public void Remove(T consumer) => _running.Remove(consumer);
}
