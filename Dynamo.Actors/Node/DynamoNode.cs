using Akka.Actor;
using Dynamo.Actors.Access;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Receptionist;
using Dynamo.Actors.Settings;
using Dynamo.Core.Background;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Node;

/// <summary>Starts a node in an actor system whose remoting is up.</summary>
internal static class DynamoNode
{
    /// <param name="system">
    /// Named <see cref="NodePaths.SystemName"/>, as every node's. Its configuration must fall back to <see cref="DynamoSettings.Reference"/>, which defines
    /// the node's dispatchers.
    /// </param>
    /// <param name="processors">Measures the idle processors since its last call, once a second. Null: background work takes it that one is spare.</param>
    /// <returns>The node's root actor; see <see cref="NodeActor"/>.</returns>
    /// <exception cref="ArgumentException">The actor system has another name.</exception>
    /// <exception cref="StoreException">The saved cluster state is damaged.</exception>
    public static IActorRef Start(ActorSystem system, DynamoSettings settings, IStorageEngine engine, Func<IdleProcessors>? processors = null)
    {
        if (system.Name != NodePaths.SystemName)
        {
            throw new ArgumentException(
                $"the actor system of a node is named '{NodePaths.SystemName}', not '{system.Name}': its name is part of the node's address", nameof(system));
        }
        SavedDefaults.Check(engine, settings);
        StoreFence.Of(system).Use(OpenedStore.Of(engine, settings).State);
        InFlightBudget.Of(system).Limit = NodeSizing.Of(settings).RequestBytes;
        MessageGates.Of(system).Open = holder => new ClientGate(system, holder);
        var extended = (ExtendedActorSystem)system;
        var address = extended.Provider.DefaultAddress;
        var self = new Member(
            settings.Node.Id, new NodeAddress(address.Host, address.Port ?? 0), Incarnation: 1, MemberStatus.Joining,
            settings.Node.Zone, settings.Node.Weight);
        processors ??= () => IdleProcessors.Spare;
        return system.ActorOf(NodeActor.Props(settings, engine, self, Reception.Open(system).Receptionist, processors).WithDispatcher(WireConfig.Dispatcher), NodePaths.Root);
    }
}
