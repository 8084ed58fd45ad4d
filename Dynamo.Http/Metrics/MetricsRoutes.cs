using Dynamo.Actors.Telemetry;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using IEndpointRouteBuilder = Microsoft.AspNetCore.Routing.IEndpointRouteBuilder;

namespace Dynamo.Http.Metrics;

/// <summary>The node's metrics for Prometheus.</summary>
internal static class MetricsRoutes
{
    /// <summary>Collects them from the application's start to its end.</summary>
    public static IServiceCollection AddMetricsOf(this IServiceCollection services, string node) => services.AddSingleton(_ => Sdk.CreateMeterProviderBuilder()
        .ConfigureResource(resource => resource.AddService("dynamo", serviceVersion: ProductVersion.Text, serviceInstanceId: node))
        .AddMeter(NodeMetrics.Meters)
        .AddView(NodeMetrics.Dropped, MetricStreamConfiguration.Drop)
        .AddView(instrument => NodeMetrics.MaxSeriesOf(instrument.Name) is { } max ? new() { CardinalityLimit = max } : null)
        .AddPrometheusExporter()
        .Build());

    public static IEnumerable<Route> All(WebApplication app) =>
    [
        new("GET", "/metrics", "getMetrics", "metrics", "The node's metrics in Prometheus' text format", Explained() ?? Handler(app))
        {
            Description = "docs/reference/metrics.md says what each one means.",
            Answers = [new(200, "The metrics.", null, MediaTypes.Text)],
        },
    ];

    // A comment is a valid scrape.
    private static RequestDelegate? Explained() => NodeMetrics.WhyNotExported is not { } reason ? null : http =>
    {
        http.Response.ContentType = MediaTypes.Text;
        return http.Response.WriteAsync($"# {reason}\n", http.RequestAborted);
    };

    private static RequestDelegate Handler(IEndpointRouteBuilder app) => app.CreateApplicationBuilder()
        .UseOpenTelemetryPrometheusScrapingEndpoint(app.ServiceProvider.GetRequiredService<MeterProvider>(), _ => true, path: null, configureBranchedPipeline: null, optionsName: null)
        .Build();
}
