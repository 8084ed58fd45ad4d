using System.Collections.Concurrent;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// The connections that Akka.Remote writes to, by the address of the system at the other end. Two systems that dial each other at once have two, and each writes to its own. TCP then
/// acknowledges with packets of their own what an answer would acknowledge. So one of the systems leads, and the other one writes to the leader's connection too (docs/decisions/transport.md).
/// </summary>
internal sealed class DirectConnections(IActorRefProvider provider)
{
    private readonly ConcurrentDictionary<Address, SocketAssociationHandle> _all = new();

    public SocketAssociationHandle? To(Address system) => _all.GetValueOrDefault(system);

    /// <summary>Of two systems, exactly one leads the other.</summary>
    public bool Leads(Address system) => string.CompareOrdinal(provider.DefaultAddress.HostPort(), system.HostPort()) < 0;

    /// <summary>Call for each message on a leader's connection: one that this side makes anew is used until the leader's has shown that it is still alive.</summary>
    public void Follow(Address leader, SocketAssociationHandle connection) => To(leader)?.Instead = connection;

    public void Add(Address system, SocketAssociationHandle connection)
    {
        _all[system] = connection;
        connection.Closed.ContinueWith(
            _ => _all.TryRemove(KeyValuePair.Create(system, connection)), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }
}
