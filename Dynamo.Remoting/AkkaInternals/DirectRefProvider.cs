using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Dynamo.Remoting;

/// <summary>
/// Akka.Remote's provider of references to actors, for <see cref="SocketTransport"/>: with <c>akka.actor.provider = "Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting"</c>, messages to other systems
/// are written to the connection where they are sent. The settings are Akka.Remote's.
/// </summary>
public sealed class DirectRefProvider(string systemName, Settings settings, EventStream eventStream)
    : RemoteActorRefProvider(systemName, settings, eventStream)
{
    internal DirectConnections Connections { get; } = new();

    protected override IInternalActorRef CreateRemoteRef(ActorPath actorPath, Address localAddress) => new DirectRef(this, localAddress, actorPath);
}
