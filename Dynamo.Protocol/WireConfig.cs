using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Remote;

namespace Dynamo.Protocol;

/// <summary>The part of an actor system's configuration that both ends of a connection must agree on (hocon/wire.conf).</summary>
internal static class WireConfig
{
    /// <summary>The dispatcher of remoting and of the actors that it wakes most: they never block.</summary>
    public const string Dispatcher = "akka.remote.default-remote-dispatcher";

    /// <summary>Serializers and frame size alone (hocon/client.conf), for an application's actor system.</summary>
    public static Config Minimal { get; } = Resource("client.conf")
        .WithFallback(ClusterClientReceptionist.DefaultConfig())
        .WithFallback(DistributedPubSub.DefaultConfig());

    /// <summary>The fallback for a node's or a client's own settings.</summary>
    public static Config Fallback { get; } = Resource("wire.conf").WithFallback(Minimal);

    private static Config Resource(string name) => ConfigurationFactory.FromResource(name, typeof(WireConfig).Assembly);

    /// <summary>Parses Akka.Remote's reference configuration.</summary>
    public static Config LoadRemoteDefaults() =>
        ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf");
}
