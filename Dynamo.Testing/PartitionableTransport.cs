using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Dynamo.Testing;

/// <summary>
/// Wraps the configured transport, and lets a <see cref="TestNetwork"/> refuse and close outbound connections. Unlike
/// Akka.Remote's throttle adapter it changes neither addresses nor the data path, so ordinary clients can connect.
/// </summary>
internal sealed class PartitionableTransport : Transport
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private readonly Transport _inner;
    private readonly TestNetwork _network;
    private readonly int _port;

    public PartitionableTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        var tcp = system.Settings.Config.GetConfig(Tcp);
        var type = Type.GetType(tcp.GetString("transport-class"), throwOnError: true)!;
        _inner = (Transport)Activator.CreateInstance(type, system, tcp)!;
        _network = system.Settings.Setup.Get<TestNetwork>().Value;
        _port = tcp.GetInt("port");
    }

    public override string SchemeIdentifier => _inner.SchemeIdentifier;

    public override long MaximumPayloadBytes => _inner.MaximumPayloadBytes;

    /// <summary>Enables this transport in a node's configuration.</summary>
    public static Config Around(Config node) => ConfigurationFactory.ParseString($$"""
        akka.remote.enabled-transports = ["akka.remote.partitionable"]
        akka.remote.partitionable {
          transport-class = "{{typeof(PartitionableTransport).AssemblyQualifiedName}}"
          applied-adapters = [{{string.Join(',', node.GetStringList($"{Tcp}.applied-adapters", []))}}]
        }
        """).WithFallback(node);

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var peer = remoteAddress.Port ?? 0;
        if (_network.IsCut(_port, peer)) throw new InvalidAssociationException($"the link to {remoteAddress} is cut");
        var handle = await _inner.Associate(remoteAddress).ConfigureAwait(false);
        _network.Add(_port, peer, handle);
        return handle;
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => _inner.Listen();

    public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

    public override Task<bool> ManagementCommand(object message) => _inner.ManagementCommand(message);

    public override Task<bool> Shutdown() => _inner.Shutdown();
}
