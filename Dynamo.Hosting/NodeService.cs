using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Dynamo.Actors.Access;
using Dynamo.Actors.Node;
using Dynamo.Actors.Receptionist;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;
using Dynamo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Hosting;

/// <summary>Runs a node in a host. Starting opens the store and the actor system; stopping drains the node, ends the system and closes the store.</summary>
internal sealed class NodeService(
    IServiceProvider services, IHostApplicationLifetime lifetime, RunningNode running, NodeLoggers loggers)
    : IHostedService, IDisposable, IAsyncDisposable
{
    private static readonly TimeSpan SlowEndInterval = TimeSpan.FromSeconds(30);
    private readonly NodeConfig _config = running.Config;

    // How the node starts and ends, for which dynamo-host prints lines of its own.
    private readonly ILogger _logger = loggers.CreateLogger(typeof(NodeService).FullName!, LogLineKind.Exit);
    private readonly ILogger _warnings = loggers.CreateLogger<RunningNode>();
    private IStorageEngine? _engine;
    private IActorRef? _node;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await OpenAsync();
            StartNode(running.System!);
        }
        catch (StoreException e)
        {
            await CloseAsync();
            throw new NodeStartException(e.Message, e);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            await CloseAsync();
            throw new NodeStartException($"node {_config.Settings.Node.Id} could not start: {Reason(e)}", e);
        }
        _logger.IsUp(_config.Settings.Node.Id, _config.Settings.Cluster.Name, running.Address!.Value, running.Engine!);
        if (await BindWarnings.OfLoopbackNameAsync(_config.Akka) is { } loopback) _warnings.IsWarned(loopback);
        else if (_config.Exposure.IsPortExposed) _warnings.IsOpen(NodeConfig.HostKey, _config.Akka.GetString(NodeConfig.HostKey, ""));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (running.System is not { } system || _node is null) return;
        if (CoordinatedShutdown.Get(system).ShutdownReason is null)
            await new StopSequence(system, _node, _config.Settings.Request.Timeout, cancellationToken).RunAsync();
        await ReportSlowEndAsync(_engine, Task.Run(() => EndAsync(system), CancellationToken.None));
        if (running.Failed is { } failed) _logger.HasFailed(failed.Words);
        else if (running.Gone is { } gone) _logger.IsGone(gone.Words);
        else _logger.HasStopped(_config.Settings.Node.Id);
        loggers.Flush();
    }

    /// <summary>For a host that is disposed without being stopped.</summary>
    public ValueTask DisposeAsync() => new(CloseAsync());

    public void Dispose() => _engine?.Dispose();

    // Opens store and actor system in parallel, as both are slow. If both fail, the store's error is reported.
    private async Task OpenAsync()
    {
        var starting = Task.Run(StartSystem, CancellationToken.None);
        Exception? refused = null;
        var settings = _config.Settings;
        try
        {
            foreach (var warning in _config.Warnings) _warnings.IsWarned(warning);
            _engine = StorageEngines.Open(
                settings.Storage, settings.Cluster.Name, settings.Node.Id, Burst.Run, _warnings.IsWarned);
        }
        catch (StoreException e)
        {
            refused = e;
        }
        try
        {
            running.System = await starting;
            foreach (var warning in CertificateWarnings.AtStart(running.System)) _warnings.IsWarned(warning);
        }
        catch when (refused is not null)
        {
            // The store's error is thrown below.
        }
        if (refused is not null) throw refused;
    }

    // It listens at once, while the store may take a while. Clients that knew the node before its restart must not wait for it.
    private ActorSystem StartSystem()
    {
        var system = services.GetRequiredKeyedService<ActorSystem>(NodePaths.SystemName);
        Reception.Open(system);
        return system;
    }

    private void StartNode(ActorSystem system)
    {
        _node = DynamoNode.Start(system, _config.Settings, _engine!, new ProcessorWatch().Measure);
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        running.Address = new NodeAddress(address.Host, address.Port ?? 0);
        running.Engine = _engine!.Name;
        services.GetRequiredService<ActorRegistry>().Register<DynamoNodeKey>(_node);
        system.WhenTerminated.ContinueWith(_ => lifetime.StopApplication(), TaskScheduler.Default);
    }

    private async Task EndAsync(ActorSystem system)
    {
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        await CloseAsync();
    }

    // A call to a disk cannot be cancelled, and the store cannot close under it.
    private async Task ReportSlowEndAsync(IStorageEngine? engine, Task end)
    {
        var (node, pause) = (_config.Settings.Node.Id, _config.Settings.Request.Timeout);
        while (await Task.WhenAny(end, Task.Delay(pause)) != end)
        {
            if (engine?.CommitAge is { Ticks: > 0 } age) _warnings.AwaitsCommit(node, (long)age.TotalSeconds);
            else _warnings.AwaitsEnd(node);
            pause = SlowEndInterval;
        }
        await end;
    }

    private async Task CloseAsync()
    {
        if (running.System is { } system)
        {
            await system.Terminate();
            await system.WhenTerminated;
        }
        _engine?.Dispose();
        _engine = null;
    }

    private string Reason(Exception e)
    {
        // GetBaseException would stop at the reflection by which Akka.Remote makes its transport.
        var cause = e;
        while (cause is not ConfigurationException && cause.InnerException is { } inner) cause = inner;
        var host = _config.Akka.GetString(NodeConfig.HostKey, "");
        return cause switch
        {
            SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } =>
                $"port {_config.Akka.GetString(NodeConfig.PortKey, "")} of {host} is in use ({NodeConfig.PortKey})",
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable } =>
                $"{host} is no address of this machine, or is not up yet ({NodeConfig.HostKey})",
            OutOfMemoryException => StatusWarnings.OfMemory(_config.Settings) ?? "it ran out of memory (dynamo.memory)",
            _ => cause.Message.ReplaceLineEndings(" "),
        };
    }
}
