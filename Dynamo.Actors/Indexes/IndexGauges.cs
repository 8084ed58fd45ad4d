using System.Diagnostics.Metrics;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Indexes;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>The metrics of the declared indexes whose cursor a node keeps (docs/reference/metrics.md).</summary>
internal sealed class IndexGauges : IDisposable
{
    private readonly Meter _meter = new(NodeMetrics.MeterName, ProductVersion.Text);

    public IndexGauges()
    {
        Show("dynamo.index.building", "{index}", "1 while an index is incomplete.",
            of => of.State == IndexState.Building ? 1 : 0);
        Show("dynamo.index.behind", "{index}", "1 while an index is behind.", of => of.State == IndexState.Behind ? 1 : 0);
        Show("dynamo.index.keys_read", "{key}", "The progress of an index's build.", of => of.KeysRead);
        Show("dynamo.index.lag", "s", "Time since the whole index was last caught up; 0 during a build.",
            of => (of.LagMs ?? 0) / 1000d);
        Show("dynamo.index.unreadable", "{key}", "Keys that an index cannot read, up to 1000.", of => of.Unreadable);
    }

    public KeptIndex[] Followed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    public IEnumerable<FollowerReport> Reports => Followed.Select(index => index.Report());

    public void Dispose() => _meter.Dispose();

    private void Show(string name, string unit, string description, Func<FollowerReport, double> read) =>
        _meter.CreateObservableGauge(name, () => Reports.Select(of =>
            new Measurement<double>(read(of), new("bucket", of.Bucket), new("index", of.Name))),
            unit, $"{description} Labels: bucket, index.");
}
