using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Tombstones;

namespace Dynamo.Protocol;

/// <summary>
/// Keeps records from crossing between two clusters, and between an old store and any other until gossip has judged it
/// (docs/decisions/replication.md). <see cref="Asking"/> stamps each request, and the receiver compares. Thread-safe.
/// </summary>
internal sealed class StoreFence
{
    private static readonly ConditionalWeakTable<ActorSystem, StoreFence> BySystem = [];
    private volatile Stamps? _stamps;
    private volatile bool _isWaiting;

    /// <summary>The stamp to send. Null: the system has no node, or the node knows no cluster yet.</summary>
    public RollStamp? Stamp => _stamps?.Sent;

    public static StoreFence Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void Use(ClusterState state)
    {
        var calls = new RollCalls(state);
        _stamps = Completeness.IsFormed(state) ? new(calls.SentStamp, calls.Stamp, calls.FormerStamp) : null;
        _isWaiting = _stamps is null;
    }

    /// <summary>A blocked request gets no response, so its sender treats this node as down.</summary>
    public bool Blocks(StoreRequest request, IActorRef sender)
    {
        if (_isWaiting) return true;
        // A restore has no store, and writes old values on purpose.
        return !Accepts(request.Stamp.GetValueOrDefault()) && (request.Stamp is not null || IsPeer(sender));
    }

    private static bool IsPeer(IActorRef sender) =>
        sender.Path.Address is { System: NodePaths.SystemName, HasGlobalScope: true };

    private bool Accepts(RollStamp theirs)
    {
        var own = _stamps;
        return (own?.Latest ?? default).Matches(theirs) || own?.Former?.Matches(theirs) == true;
    }

    private sealed record Stamps(RollStamp Sent, RollStamp Latest, RollStamp? Former);
}
