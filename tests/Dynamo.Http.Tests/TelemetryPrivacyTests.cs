using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Tests;

/// <summary>A program that embeds a node, and listens to every span, log line and metric, sees no key.</summary>
public sealed class TelemetryPrivacyTests
{
    private const string Marker = "s3cret";

    private readonly ConcurrentQueue<string> _spans = [], _lines = [], _metrics = [];

    [Fact]
    public async Task No_span_log_line_or_metric_has_a_key_a_sort_key_or_a_term()
    {
        var trace = ActivityTraceId.CreateRandom();
        var traced = ("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
        using var spans = ListenToSpans(trace);
        using var metrics = ListenToMetrics();
        var node = new HttpNode(
            "akka.loglevel = DEBUG, dynamo.bucket.warn-siblings = 1",
            services => services.AddLogging(log => log.SetMinimumLevel(LogLevel.Trace).AddProvider(new Lines(_lines))));
        await node.InitializeAsync();
        try
        {
            var item = $"/buckets/users/keys/{Marker}-key?sort={Marker}-sort";
            for (var siblings = 0; siblings < 2; siblings++) Assert.Equal(200, (await node.PutAsync(item, "v", traced)).Status);
            Assert.Equal(300, (await node.GetAsync(item, traced)).Status);
            Assert.Equal(404, (await node.GetAsync($"/buckets/users/keys/{Marker}-missing", traced)).Status);
            Assert.Equal(200, (await node.GetAsync($"/buckets/users/collections/{Marker}-key?from={Marker}", traced)).Status);
            Assert.Equal(200, (await node.GetAsync($"/buckets/users/keys?prefix={Marker}&items=true", traced)).Status);
            Assert.Equal(404, (await node.GetAsync($"/buckets/users/indexes/mail?term={Marker}-term", traced)).Status);
            Assert.Equal(400, (await node.GetAsync($"/buckets/users/keys/{Marker}%00", traced)).Status);
        }
        finally
        {
            await node.DisposeAsync();
        }

        Assert.Contains(_spans, span => span.StartsWith("PUT /buckets/{bucket}/keys/{key}", StringComparison.Ordinal));
        Assert.Contains(_spans, span => span.StartsWith("coordinate put", StringComparison.Ordinal));
        Assert.Contains(_lines, line => line.Contains("has 2 siblings", StringComparison.Ordinal));
        Assert.Contains(_metrics, tags => tags.Contains("http.route", StringComparison.Ordinal));
        Assert.DoesNotContain(_spans.Concat(_lines).Concat(_metrics), text => text.Contains(Marker, StringComparison.Ordinal));
    }

    private ActivityListener ListenToSpans(ActivityTraceId trace)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = _ => true,
            Sample = (ref options) => options.Parent.TraceId == trace && options.Source.Name != "System.Net.Http"
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStopped = span =>
                _spans.Enqueue($"{span.DisplayName} {span.StatusDescription} {string.Join(' ', span.TagObjects)}"),
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private MeterListener ListenToMetrics()
    {
        var listener = new MeterListener { InstrumentPublished = (instrument, own) => own.EnableMeasurementEvents(instrument) };
        listener.SetMeasurementEventCallback<long>(Note);
        listener.SetMeasurementEventCallback<int>(Note);
        listener.SetMeasurementEventCallback<double>(Note);
        listener.Start();
        return listener;

        void Note<T>(Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state) =>
            _metrics.Enqueue(string.Join(' ', tags.ToArray()));
    }

    private sealed class Lines(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
        {
            lines.Enqueue($"{state}");
            return null;
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue($"{formatter(state, exception)} {exception}");

        public void Dispose()
        {
        }
    }
}
