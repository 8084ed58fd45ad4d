using System.Net;
using Akka.Actor;
using Dynamo.Actors.Access;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Access;
using Dynamo.Http.Access;
using Dynamo.Http.Admin;
using Dynamo.Http.Answers;
using Dynamo.Http.Batches;
using Dynamo.Http.DataTypes;
using Dynamo.Http.Feed;
using Dynamo.Http.Health;
using Dynamo.Http.Keys;
using Dynamo.Http.Listing;
using Dynamo.Http.Live;
using Dynamo.Http.Memory;
using Dynamo.Http.Metrics;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Server;

/// <summary>The web application: Kestrel, the routes, and what surrounds each request.</summary>
internal static class HttpApp
{
    // A key of 16 KiB, each byte percent-encoded, and its query; contexts name each store that wrote.
    private const int MaxLineBytes = 64 << 10;
    private const int MaxHeaderBytes = 128 << 10;
    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(10);

    /// <exception cref="Akka.Configuration.ConfigurationException">The tokens or the certificate cannot be read.</exception>
    public static WebApplication Build(
        NodeAccess node, DynamoSettings settings, HttpAudience audience, ActorSystem system, NodeLoggers loggers)
    {
        var budget = InFlightBudget.Of(system);
        var address = IPAddress.Parse(settings.Http.Hostname);
        var sharesFile = TransportCommands.SslOf(system)?.GetString("certificate.path", "") == settings.Http.Certificate;
        var door = new Door(settings.Http, loggers.CreateLogger<Door>(), sharesFile ? CertificatesInUse.Of(system)?.Tls.Chain : null);
        AccessControl.Of(system).HttpsCertificate = door.Certificate;
        if (door.Tokens is { } tokens) AccessControl.Of(system).Tokens = () => tokens().Admins;
        var memory = new MemoryGuard(budget, settings.Request.Timeout);
        // The default root is the working folder, which the node's user may be unable to reach.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestLineSize = MaxLineBytes;
            kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
            // Bodies are limited where they are read, with an error that names the limit.
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.RequestHeadersTimeout = HeadersTimeout;
            memory.SetWindows(kestrel.Limits.Http2);
            kestrel.Listen(address, settings.Http.Port, door.Open);
        });
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Services
            .AddTelemetryWithoutKeys(loggers)
            .AddSingleton<IHostLifetime, NoLifetime>()
            .AddSingleton(new ConnectionLimit(
                settings.Http.MaxConnections, TimeProvider.System, loggers.CreateLogger<ConnectionLimit>()))
            .Replace(ServiceDescriptor.Singleton<IConnectionListenerFactory, ReservingTransport>())
            .Configure<SocketTransportOptions>(sockets => sockets.MaxReadBufferSize = MemoryGuard.SocketBufferBytes)
            .AddRouting()
            .AddHostedService(_ => new HttpsCertificateWatch(door.Certificate, loggers.CreateLogger<HttpsCertificateWatch>()))
            .AddMetricsOf(settings.Node.Id.Name)
            .ConfigureHttpJsonOptions(json =>
            {
                // For the OpenAPI document.
                json.SerializerOptions.TypeInfoResolverChain.Insert(0, HttpJson.Default);
                json.SerializerOptions.NumberHandling = HttpJson.Default.Options.NumberHandling;
            })
            .AddOpenApi(options => OpenApiText.Set(options, hasTokens: door.Tokens is not null));

        var app = builder.Build();
        var mode = CurrentMode.Of(system);
        app.Use(next => http =>
        {
            // Caches may otherwise reuse a 200, 300 or 404 without revalidating it (RFC 9111, 4.2.2).
            http.Response.Headers.CacheControl = "no-cache";
            http.Response.Headers.XContentTypeOptions = "nosniff";
            // The caller then connects anew, and its load balancer picks another node. HTTP/2 is told by GOAWAY at the end.
            if (mode.Value.WillStop && !HttpProtocol.IsHttp2(http.Request.Protocol)) http.Response.Headers.Connection = "close";
            return next(http);
        });
        app.Use(RequestTelemetry.Tracing);
        app.UseMiddleware<ErrorAnswers>();
        app.Use(ProbeConnection.Guarding);
        app.Use(new StrangerGuard(audience, settings.Network.HttpHosts.Add(node.Self.Host)).Guarding);
        app.Use(next => http =>
        {
            PathNames.Take(http);
            return next(http);
        });
        var audit = loggers.CreateLogger(typeof(TokenGuard).FullName!, LogLineKind.Audit);
        app.Use(new TokenGuard(door.Tokens, TimeProvider.System, loggers.CreateLogger<TokenGuard>(), audit).Guarding);
        app.Use(memory.Guarding);
        app.UsePage();
        app.UseRouting();
        var routes = RoutesOf(node, settings, budget, app.Lifetime.ApplicationStopping).Concat(MetricsRoutes.All(app))
            .Select(route => WaitingNodeGuard.Guarded(route, node));
        var grants = new GrantGuard(system, settings.Request.Timeout, loggers.CreateLogger<TokenGuard>());
        foreach (var route in routes) Map(app, route, door.Tokens is null ? route.Handler : grants.Guarding(route));
        app.MapOpenApi();
        app.MapApiReference();
        return app;
    }

    private static IEnumerable<Route> RoutesOf(
        NodeAccess node, DynamoSettings settings, InFlightBudget budget, CancellationToken stopping)
    {
        var readings = new ClusterReadings(node);
        var connectionStreams = NodeSizing.StreamsBeside(settings.Http.MaxConnections, DescriptorReserve.Descriptors);
        return
        [
            .. new KeyRoutes(node).All, .. new BatchRoutes(node).All, .. new QueryRoutes(node).All,
            .. new LookupRoutes(node).All, .. new BucketRoutes(node).All,
            .. new DataRoutes(node).All, .. new ListingRoutes(node).All, .. new AdminReads(node, readings).All, .. new AdminOrders(node).All,
            .. new FeedRoutes(node, new FeedShare(budget, connectionStreams), stopping).All,
            .. new LiveRoutes(new ClusterWatch(readings), stopping).All,
            .. new GrantRoutes(node).All,
            .. new HealthRoutes(node, settings.Node.Id.Name).All,
            .. new BrowseRoutes(node).All,
        ];
    }

    private static void Map(WebApplication app, Route route, RequestDelegate handler)
    {
        // The document's generator looks at a handler's method.
        app.MapMethods(route.Pattern, [route.Method], handler).WithMetadata(route, route.Handler.Method);
        if (route.HasHead) app.MapMethods(route.Pattern, [HttpMethods.Head], handler).ExcludeFromDescription();
    }

    /// <summary>The program that the node runs in obeys signals; this application stops when it is told to.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
