using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Dynamo.Hosting.Telemetry;

/// <summary>Sends the node's metrics and traces to an OpenTelemetry collector (<c>dynamo.telemetry</c>).</summary>
internal sealed class OtlpExport(DynamoSettings settings, NodeLoggers loggers) : IHostedLifecycleService, IDisposable
{
    // A collector that answers has what was counted long before the node has stopped.
    private static readonly TimeSpan FlushLimit = TimeSpan.FromSeconds(1);
    private readonly List<IDisposable> _parts = [];
    private MeterProvider? _metrics;
    private Task _flush = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _parts.Add(new ExportFailures(loggers.CreateLogger<OtlpExport>(), settings.Telemetry.OtlpEndpoint!));
        var meters = Sdk.CreateMeterProviderBuilder().ConfigureResource(Describe).AddMeter(NodeMetrics.Meters)
            .AddView(NodeMetrics.Dropped, MetricStreamConfiguration.Drop)
            .AddView(instrument => NodeMetrics.MaxSeriesOf(instrument.Name) is { } max ? new() { CardinalityLimit = max } : null);
        _parts.Add(_metrics = meters.AddOtlpExporter((otlp, reader) =>
        {
            Set(otlp, "v1/metrics");
            reader.PeriodicExportingMetricReaderOptions.ExportIntervalMilliseconds = (int)settings.Telemetry.MetricsInterval.TotalMilliseconds;
        }).Build());
        // A request is traced if whoever sent it traces it; over HTTP, by its header 'traceparent'.
        _parts.Add(Sdk.CreateTracerProviderBuilder().ConfigureResource(Describe).AddSource(NodeMetrics.MeterName, $"{NodeMetrics.MeterName}.*")
            .SetSampler(new ParentBasedSampler(new AlwaysOffSampler())).AddOtlpExporter(otlp => Set(otlp, "v1/traces")).Build());
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // What the node's connections have counted is gone with them. The node does not wait for it.
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _flush = Task.Run(() => _metrics?.ForceFlush(), cancellationToken);
        return Task.CompletedTask;
    }

    // Sends what is left; the node has stopped before.
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAny(_flush, Task.Delay(FlushLimit, cancellationToken));
        // The exporters would wait five seconds each for a collector that never responds.
        var parts = TakeParts();
        var closing = Task.Run(() => Array.ForEach(parts, part => part.Dispose()), CancellationToken.None);
        await Task.WhenAny(closing, Task.Delay(FlushLimit, cancellationToken));
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => Array.ForEach(TakeParts(), part => part.Dispose());

    private IDisposable[] TakeParts()
    {
        IDisposable[] parts = [.. _parts];
        _parts.Clear();
        return parts;
    }

    private void Describe(ResourceBuilder resource) => resource.AddService("dynamo", serviceVersion: ProductVersion.Text, serviceInstanceId: settings.Node.Id.Name);

    /// <param name="path">Below the endpoint, with HTTP.</param>
    private void Set(OtlpExporterOptions otlp, string path)
    {
        var isHttp = settings.Telemetry.IsOtlpOverHttp;
        otlp.Protocol = isHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
        otlp.Endpoint = isHttp ? new Uri($"{settings.Telemetry.OtlpEndpoint!.ToString().TrimEnd('/')}/{path}") : settings.Telemetry.OtlpEndpoint!;
    }
}
