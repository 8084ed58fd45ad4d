using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Actors.Access;
using Dynamo.Actors.Node;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Http.Requests;
using Dynamo.Http.Server;
using Dynamo.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Dynamo.Http;

/// <summary>Runs HTTP in a host, over a client in the node's own actor system.</summary>
internal sealed partial class HttpService(DynamoSettings settings, RunningHttp running, IServiceProvider services, NodeLoggers loggers) : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    private DynamoClient? _client;
    private WebApplication? _app;
    private (ActorSystem System, NodeAddress Address) _node;

    public IHostApplicationLifetime? Lifetime => _app?.Lifetime;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var system = services.GetKeyedService<ActorSystem>(NodePaths.SystemName)
            ?? services.GetRequiredService<ActorSystem>();
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var self = new NodeAddress(address.Host, address.Port ?? 0);
        _node = (system, self);
        var options = new DynamoClientOptions { Contacts = [self], Timeout = settings.Request.Timeout, IsNodeOwned = true };
        _client = DynamoClient.In(system, options with
        {
            MaxInFlight = Math.Max(options.MaxInFlight, settings.Limits.InFlight),
            ProxyDispatcher = settings.Request.Coordinators > 1 ? NodeDispatchers.Requests : null,
        });
        var exposure = NodeExposure.Of(system.Settings.Config, settings);
        try
        {
            _app = HttpApp.Build(
                new NodeAccess(_client, DynamoAdmin.In(system), self, settings.Limits.Requests.MaxValueBytes, settings.Request.Timeout),
                settings, exposure.Http, system, loggers);
            await _app.StartAsync(cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            await DisposeAsync();
            throw new HttpStartException($"node {settings.Node.Id} could not start: {Reason(e)}", e);
        }
        running.Address = _app.Urls.First();
        AccessControl.Of(system).ServesHttpWithoutTokens = exposure.Http == HttpAudience.Anyone;
        if (exposure.Http == HttpAudience.Nobody) IsClosed(loggers.CreateLogger<HttpService>());
        else if (exposure.IsHttpExposed) IsOpen(loggers.CreateLogger<HttpService>(), settings.Http.Hostname);
        if (AddressForOthers(new Uri(running.Address), self) is { } reachable) NodePaths.Of(system, self).Tell(new ServesHttp(reachable));
    }

    /// <returns>Null: HTTP listens only for its own machine, and the other nodes may be on others.</returns>
    private static string? AddressForOthers(Uri http, NodeAddress self) => HostReach.Of(http.Host) switch
    {
        AddressReach.Any => new UriBuilder(http.Scheme, self.Host, http.Port).Uri.GetLeftPart(UriPartial.Authority),
        AddressReach.Loopback when HostReach.Of(self.Host) != AddressReach.Loopback => null,
        _ => http.GetLeftPart(UriPartial.Authority),
    };

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // The host calls this before it stops any service, so the node still serves.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (_app is null) return;
        var shutdownTimeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, running.Hurry.Token);
        await ShutdownDelay.RunAsync(
            _node.System, _node.Address, settings, shutdownTimeout, loggers.CreateLogger<HttpService>(), end.Token);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Requests under way may end; a listing that goes on for long is cut.
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_app is null) return;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(settings.Request.Timeout);
        await _app.StopAsync(limit.Token);
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_app is { } app)
        {
            _app = null;
            await app.DisposeAsync();
        }
        if (_client is { } client)
        {
            _client = null;
            await client.DisposeAsync();
        }
    }

    /// <summary>For a host that is disposed without being stopped.</summary>
    public void Dispose() => ((IDisposable?)_app)?.Dispose();

    private string Reason(Exception e)
    {
        if (e is ConfigurationException) return e.Message;
        var (hostname, port) = (settings.Http.Hostname, settings.Http.Port);
        for (var cause = e; cause is not null; cause = cause.InnerException)
            if (cause is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }) return $"port {port} of {hostname} is in use (dynamo.http.port)";
        return $"HTTP cannot listen at {hostname}:{port} (dynamo.http): {e.GetBaseException().Message.ReplaceLineEndings(" ")}";
    }

    [LoggerMessage(1, LogLevel.Warning, "dynamo.http.hostname = '{Host}' without dynamo.http.tokens: anyone who can reach it can read, write and administer the cluster (dynamo.network.trusted)")]
    private static partial void IsOpen(ILogger logger, string host);

    [LoggerMessage(2, LogLevel.Warning, Exposure.OnlyHealth)]
    private static partial void IsClosed(ILogger logger);
}
