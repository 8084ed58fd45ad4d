using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Tombstones;

namespace Dynamo.Protocol;

/// <summary>
/// Keeps records from crossing between an old store and any other, until gossip has judged the store
/// (docs/decisions/roll-calls.md). <see cref="Asking"/> stamps each request, and the receiver compares. Thread-safe.
/// </summary>
internal sealed class StoreFence
{
    private static readonly ConditionalWeakTable<ActorSystem, StoreFence> BySystem = [];
    private volatile StrongBox<RollStamp>? _stamp;

    /// <summary>Null: the system has no node, or the node has not reached feature level 0.8.0.</summary>
    public RollStamp? Stamp => _stamp?.Value;

    public static StoreFence Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void Use(ClusterState state) =>
        _stamp = state.Level < FeatureLevel.V080 ? null : new(new RollCalls(state).Stamp);

    /// <summary>A blocked request gets no response, so its sender treats this node as down.</summary>
    public bool Blocks(StoreRequest request, IActorRef sender) =>
        !Stamp.GetValueOrDefault().Matches(request.Stamp.GetValueOrDefault())
        // A restore has no store, and writes old values on purpose.
        && (request.Stamp is not null || sender.Path.Address is { System: NodePaths.SystemName, HasGlobalScope: true });
}
