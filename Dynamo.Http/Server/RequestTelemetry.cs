using System.Diagnostics;
using Dynamo.Actors.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Http.Server;

/// <summary>
/// Replaces the spans and request logs of ASP.NET Core. Those show a request's path and query, and so its key, sort key
/// or term, also to the collector and the loggers of a program that embeds the node.
/// </summary>
internal static class RequestTelemetry
{
    private const string Unheard = "Unheard.Dynamo.Http";

    public static IServiceCollection AddTelemetryWithoutKeys(this IServiceCollection services, ILoggerFactory loggers)
    {
        // Not even a listener to all sources gets the spans of one that is disposed.
        var source = new ActivitySource(Unheard);
        source.Dispose();
        return services
            .AddSingleton(source)
            .AddSingleton(_ => new DiagnosticListener(Unheard))
            .AddSingleton<ILoggerFactory>(new FrameworkLoggers(loggers));
    }

    /// <summary>Gives a request a span that names only its method, its route and its status.</summary>
    public static RequestDelegate Tracing(RequestDelegate next) => http =>
        StartSpan(http.Request) is { } span ? TraceAsync(http, span, next) : next(http);

    private static Activity? StartSpan(HttpRequest request)
    {
        _ = ActivityContext.TryParse(request.Headers.TraceParent, request.Headers.TraceState, isRemote: true, out var parent);
        return NodeTraces.Serve(parent);
    }

    private static async Task TraceAsync(HttpContext http, Activity span, RequestDelegate next)
    {
        using (span)
        {
            await next(http);
            var (method, status) = (http.Request.Method, http.Response.StatusCode);
            var route = (http.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
            if (route is not null) span.DisplayName = $"{method} {route}";
            span.SetTag("http.request.method", method).SetTag("http.route", route).SetTag("http.response.status_code", status);
            if (status >= StatusCodes.Status500InternalServerError) span.SetStatus(ActivityStatusCode.Error);
        }
    }

    private sealed class FrameworkLoggers(ILoggerFactory loggers) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => categoryName switch
        {
            // The first logs each URL, and puts it in the scope of all other lines. The others quote malformed ones.
            "Microsoft.AspNetCore.Hosting.Diagnostics" or "Microsoft.AspNetCore.Server.Kestrel.BadRequests"
                or "Microsoft.AspNetCore.Server.Kestrel.Http2" => NullLogger.Instance,
            _ => loggers.CreateLogger(categoryName),
        };

        public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

        // The node owns the loggers.
        public void Dispose()
        {
        }
    }
}
