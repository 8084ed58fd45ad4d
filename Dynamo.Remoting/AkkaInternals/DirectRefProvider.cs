using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Dynamo.Remoting;

/// <summary>
/// Akka.Remote's actor ref provider, with references that write straight to a <see cref="SocketTransport"/> connection.
/// Select it with <c>akka.actor.provider = "Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting"</c>.
/// </summary>
internal class DirectRefProvider(string systemName, Settings settings, EventStream eventStream)
    : RemoteActorRefProvider(systemName, settings, eventStream)
{
    private readonly ConcurrentDictionary<Address, IDirectConnection> _connections = new();

    /// <summary>The connection that Akka.Remote currently writes to for a remote system, if any.</summary>
    internal IDirectConnection? ConnectionTo(Address system) => _connections.GetValueOrDefault(system);

    internal async Task UseUntilClosed(Address system, IDirectConnection connection)
    {
        _connections[system] = connection;
        await connection.Closed.ConfigureAwait(false);
        _connections.TryRemove(KeyValuePair.Create(system, connection));
    }

    protected override IInternalActorRef CreateRemoteRef(ActorPath actorPath, Address localAddress) =>
        new DirectRef(this, localAddress, actorPath);
}
