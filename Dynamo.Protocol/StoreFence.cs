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
    private volatile Stamps? _stamps;

    /// <summary>The stamp to send. Null: the system has no node, or the node has not reached feature level 0.8.0.</summary>
    public RollStamp? Stamp => _stamps?.Sent;

    public static StoreFence Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void Use(ClusterState state)
    {
        var calls = new RollCalls(state);
        _stamps = state.Level < FeatureLevel.V080 ? null : new(calls.SentStamp, calls.Stamp, calls.FormerStamp);
    }

    /// <summary>A blocked request gets no response, so its sender treats this node as down.</summary>
    public bool Blocks(StoreRequest request, IActorRef sender) => !Accepts(request.Stamp.GetValueOrDefault())
        // A restore has no store, and writes old values on purpose.
        && (request.Stamp is not null || sender.Path.Address is { System: NodePaths.SystemName, HasGlobalScope: true });

    private bool Accepts(RollStamp theirs)
    {
        var own = _stamps;
        return (own?.Latest ?? default).Matches(theirs) || own?.Former?.Matches(theirs) == true;
    }

    private sealed record Stamps(RollStamp Sent, RollStamp Latest, RollStamp? Former);
}
