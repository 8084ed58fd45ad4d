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
    private volatile ClusterState _state = ClusterState.Empty;
    private volatile bool _isSoleMember;
    private volatile bool _isOutvoted;

    /// <summary>The stamp to send. Null: the system has no node, or the node knows no cluster yet.</summary>
    public RollStamp? Stamp => _stamps?.Sent;

    public static StoreFence Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void Use(ClusterState state)
    {
        var calls = new RollCalls(state);
        _stamps = state.IsFounded ? new(calls.SentStamp, calls.Stamp, calls.FormerStamp) : null;
        _state = state;
        _isSoleMember = state.RingMembers.Count() == 1;
    }

    /// <summary>An outvoted store serves no peer, because the cure detaches it with all that it acknowledged.</summary>
    public void NoteOutvoted(bool isOutvoted) => _isOutvoted = isOutvoted;

    /// <summary>A blocked request gets no response, so its sender treats this node as down.</summary>
    public bool Blocks(StoreRequest request, IActorRef sender)
    {
        if (_isOutvoted && IsPeer(sender)) return true;
        var theirs = request.Stamp.GetValueOrDefault();
        if (IsOfUnknownHistory(theirs, sender)) return true;
        // A restore has no store, and writes old values on purpose.
        return !Accepts(theirs) && (request.Stamp is not null || IsPeer(sender));
    }

    private static bool IsPeer(IActorRef sender) =>
        sender.Path.Address is { System: NodePaths.SystemName, HasGlobalScope: true };

    // Founders that have lost their disks may have founded a second cluster, whose young stamp matches that of the
    // first. The stamp's founding is no proof for a sole founder, because its peers may have adopted it.
    private bool IsOfUnknownHistory(RollStamp theirs, IActorRef sender)
    {
        var isSuspect = _isSoleMember || (_stamps is { } own && own.Latest.Founding != theirs.Founding);
        if (!isSuspect || _state.Ring.To.IsNone || !IsPeer(sender)) return false;
        var from = sender.Path.Address;
        return !_state.Members.Values.Any(
            member => member.Address.Host == from.Host && member.Address.Port == from.Port);
    }

    private bool Accepts(RollStamp theirs)
    {
        var own = _stamps;
        return (own?.Latest ?? default).Matches(theirs) || own?.Former?.Matches(theirs) == true;
    }

    private sealed record Stamps(RollStamp Sent, RollStamp Latest, RollStamp? Former);
}
