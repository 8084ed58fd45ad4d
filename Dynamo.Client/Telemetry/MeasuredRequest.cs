using System.Diagnostics;
using System.Diagnostics.Metrics;
using Dynamo.Client.Proxy;
using Dynamo.Protocol;

namespace Dynamo.Client.Telemetry;

/// <summary>
/// One request as metrics (meter <c>Dynamo.Client</c>) and as a span (activity source <c>Dynamo.Client</c>), below which the nodes put theirs. Exists only while
/// somebody listens.
/// </summary>
internal sealed class MeasuredRequest
{
    private const string Name = "Dynamo.Client";
    private static readonly string? Version = typeof(MeasuredRequest).Assembly.GetName().Version?.ToString(3);
    private static readonly ActivitySource Source = new(Name, Version);
    public static readonly Meter Meter = new(Name, Version);

    private static readonly InstrumentAdvice<double> Seconds =
        new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5] };

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "dynamo.client.request.duration", "s",
        "Client latency, including retries. On a node, that of HTTP requests. Labels: operation, outcome.", advice: Seconds);

    private static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        DatabaseConventions.OperationDuration, "s",
        "Client latency by OpenTelemetry's conventions. Nodes do not export it.", advice: Seconds);

    private static readonly Counter<long> Retries = Meter.CreateCounter<long>(
        "dynamo.client.retries", "{try}", "Attempts after the first, following a rejection or timeout. Labels: operation.");

    private readonly string _operation;
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly Activity? _span;

    private MeasuredRequest(ClientRequest request)
    {
        _operation = request.Operation;
        // The span is the request's alone: what the caller begins meanwhile does not belong below it.
        var current = Activity.Current;
        _span = Source.StartActivity($"dynamo {_operation}", ActivityKind.Client);
        Activity.Current = current;
    }

    /// <returns>Null: nobody listens.</returns>
    public static MeasuredRequest? Begin(ClientRequest request) =>
        Duration.Enabled || OperationDuration.Enabled || Retries.Enabled || Source.HasListeners()
            ? new MeasuredRequest(request) : null;

    /// <summary>The request as it goes to the nodes: with its span, if that is recorded.</summary>
    public ClientRequest Marked(ClientRequest request) => TraceParent.Of(_span) is { } parent ? request with { Trace = parent } : request;

    /// <param name="result">Of the marked request.</param>
    /// <param name="call">The call that carries the request.</param>
    /// <param name="site">Knows the addresses of the nodes.</param>
    public async Task<T> EndAsync<T>(Task<T> result, Call call, SiteConnection site)
    {
        Exception? thrown = null;
        try
        {
            return await result.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            thrown = e;
            throw;
        }
        finally
        {
            End(call, thrown, site);
        }
    }

    private void End(Call call, Exception? thrown, SiteConnection site)
    {
        var seconds = Stopwatch.GetElapsedTime(_began).TotalSeconds;
        // A failure may also be a part of the result; and a caller that gives up is gone before the call has its outcome.
        var failure = call.Failure ?? thrown?.GetType().Name;
        Duration.Record(seconds, new("operation", _operation), new("outcome", failure ?? "ok"));
        if (call.Tries > 1) Retries.Add(call.Tries - 1, new KeyValuePair<string, object?>("operation", _operation));
        if (_span is null && !OperationDuration.Enabled) return;
        var server = call.Node is { } node ? site.Directory?.State.Members.GetValueOrDefault(node)?.Address : null;
        var tags = DatabaseConventions.TagsOf(call.Request, server, thrown ?? call.Error);
        OperationDuration.Record(seconds, tags);
        if (_span is null) return;
        foreach (var (name, value) in tags) _span.SetTag(name, value);
        _span.SetTag("dynamo.tries", call.Tries);
        TraceParent.End(_span, failure);
    }
}
