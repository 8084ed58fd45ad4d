using System.Collections.Concurrent;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>The connection that Akka.Remote currently writes to, for each remote actor system.</summary>
internal sealed class DirectConnections
{
    private readonly ConcurrentDictionary<Address, SocketAssociationHandle> _all = new();

    public SocketAssociationHandle? To(Address system) => _all.GetValueOrDefault(system);

    public async Task AddUntilClosed(Address system, SocketAssociationHandle connection)
    {
        _all[system] = connection;
        await connection.Closed.ConfigureAwait(false);
        _all.TryRemove(KeyValuePair.Create(system, connection));
    }
}
