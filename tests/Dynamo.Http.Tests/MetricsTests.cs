using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Actors.Telemetry;
using Dynamo.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Dynamo.Http.Tests;

public sealed partial class MetricsTests
{
    [Fact]
    public async Task The_table_of_metrics_is_that_of_the_instruments()
    {
        var folder = Directory.CreateTempSubdirectory("dynamo-metrics-");
        var dataDir = folder.FullName.Replace('\\', '/');
        var node = new HttpNode($"dynamo.storage {{ engine = rocksdb, data-dir = \"{dataDir}\" }}");
        await node.InitializeAsync();
        // The client's are made with its first request.
        await node.GetAsync("/buckets/b/keys/k");
        var published = new ConcurrentDictionary<string, Instrument>();
        using (var listener = new MeterListener())
        {
            listener.InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name.StartsWith("Dynamo", StringComparison.Ordinal)) published[NameOf(instrument)] = instrument;
            };
            listener.Start();
        }
        var shown = (await node.GetAsync("/metrics")).Text;
        await node.DisposeAsync();
        folder.Delete(recursive: true);

        string[][] rows = [.. published.OrderBy(metric => metric.Key, StringComparer.Ordinal).Select(metric => RowOf(metric.Value))];
        GeneratedTable.Require("metrics.md", [["Metric", "Labels", "Meaning"], .. rows]);
        // The exporter merges the series beyond an instrument's limit, so one with labels keeps the default.
        Instrument[] labelled = [.. published.Values.Where(instrument => RowOf(instrument)[1] != "")];
        Assert.Contains(published["dynamo_hints_owed"], labelled);
        Assert.All(labelled, instrument => Assert.Null(NodeMetrics.MaxSeriesOf(instrument.Name)));
        Assert.DoesNotContain("otel_metric_overflow", shown, StringComparison.Ordinal);
        // The names are made as the exporter makes them.
        Assert.All(Family().Matches(shown), family => Assert.Contains(family.Groups["name"].Value, published.Keys));
        Assert.Contains("service_instance_id=\"n1\"", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("db_client", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_and_the_trace_of_a_request_go_to_the_collector()
    {
        var received = new ConcurrentDictionary<string, string>();
        var tracesArrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var collector = Collector(received, tracesArrived);
        await collector.StartAsync();
        var node = new HttpNode($"dynamo.telemetry {{ otlp-endpoint = \"{collector.Urls.Single()}\", otlp-protocol = http, metrics-interval = 1h }}");
        await node.InitializeAsync();
        await node.GetAsync("/buckets/b/keys/not-traced");
        await node.GetAsync("/buckets/b/keys/k", ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"));
        // What is left is sent at the end, the traces last. A stop waits only a second for that.
        await node.DisposeAsync();
        await tracesArrived.Task.WaitAsync(TimeSpan.FromMinutes(1));

        // The second is told only as long as the node's transport is open.
        foreach (var metric in (string[])["dynamo.request.duration", "dynamo.remoting.connections"]) Assert.Contains(metric, received["/v1/metrics"], StringComparison.Ordinal);
        var traces = received["/v1/traces"];
        foreach (var span in (string[])["dynamo get", "coordinate get", "ask read", "apply read"]) Assert.Single(Regex.Matches(traces, span));
        Assert.Contains(Encoding.Latin1.GetString(Convert.FromHexString("4bf92f3577b34da6a3ce929d0e0e4736")), traces, StringComparison.Ordinal);
    }

    /// <param name="received">Gets all that is sent to each path.</param>
    private static WebApplication Collector(ConcurrentDictionary<string, string> received, TaskCompletionSource tracesArrived)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var collector = builder.Build();
        collector.Run(async context =>
        {
            using var body = new StreamReader(context.Request.Body, Encoding.Latin1);
            var text = await body.ReadToEndAsync(context.RequestAborted);
            received.AddOrUpdate(context.Request.Path, text, (_, before) => before + text);
            if (context.Request.Path == "/v1/traces") tracesArrived.TrySetResult();
        });
        return collector;
    }

    private static string NameOf(Instrument instrument)
    {
        var unit = instrument.Unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" };
        var isTotal = instrument.GetType().Name is var type && (type.StartsWith("Counter", StringComparison.Ordinal) || type.StartsWith("ObservableCounter", StringComparison.Ordinal));
        return instrument.Name.Replace('.', '_') + unit + (isTotal ? "_total" : "");
    }

    // A description may end with "Labels: bucket, index."
    private static string[] RowOf(Instrument instrument)
    {
        var parts = instrument.Description!.Split(" Labels: ");
        return [$"`{NameOf(instrument)}`", parts is [_, var labels] ? labels.TrimEnd('.') : "", parts[0]];
    }

    [GeneratedRegex(@"^# TYPE (?<name>dynamo_\w+)", RegexOptions.Multiline, 1000)]
    private static partial Regex Family();
}
