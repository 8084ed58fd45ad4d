using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Gossip;

/// <summary>This node's part in a <see cref="RingRecovery"/>, and its defence against a wrong one.</summary>
/// <param name="isCopy">The store is a marked copy that has not joined a running cluster yet.</param>
internal sealed class RecoveryWatch(IGossipNode node, WarningBoard warnings, bool isCopy, NewStore newStore)
{
    // By then a node has met the members that run, also those that its own ring does not name.
    private const int RoundsToSettle = 10;
    private const int RoundsToWarn = 3;
    private const int PeersPerRound = 5;
    private const long WarningMs = 60_000;

    // The peers whose states this process has merged, and which are of no later recovery.
    private readonly HashSet<NodeId> _met = [];

    // The peers whose next difference ends an exchange. Other differences come from the failure detector.
    private readonly HashSet<NodeId> _exchanging = [];
    private bool _hasEnrolled;
    private int _rounds;
    private int _pendingRounds;

    // A small store may be refilled before the copies' flags arrive, so it counts as empty until this round.
    private int _emptyUntil;

    /// <summary>The members with which the node should open a round, so that a recovery can end.</summary>
    public IEnumerable<Member> Awaited => !RingRecovery.TakesPart(node.State, Self) || node.State.RingMembers.FirstOrDefault() != Self
        ? [] : Others.Where(peer => !_met.Contains(peer) && !node.IsUnreachable(peer))
            .Select(peer => node.State.Members.GetValueOrDefault(peer)).OfType<Member>().Take(PeersPerRound);

    private NodeId Self => node.Self.Id;

    private IEnumerable<NodeId> Others => node.State.RingMembers.Where(member => member != Self);

    private bool ServesWithMajority => _rounds >= RoundsToSettle
        && 1 + Others.Count(peer => _met.Contains(peer) && !node.IsUnreachable(peer))
            >= QuorumGroup.MajorityOf([.. node.State.RingMembers]).Needed;

    /// <summary>The peer has the same state as this node.</summary>
    public void Agrees(NodeId peer) => _met.Add(peer);

    /// <summary>The peer has sent the marks of another state.</summary>
    public void Differs(NodeId peer) => _exchanging.Add(peer);

    /// <summary>Call in each round of a node that serves.</summary>
    public void Step(long wallMs)
    {
        _rounds++;
        var state = node.State;
        if (state.Level < FeatureLevel.V0100) return;
        if (newStore.AwaitsRefill(state)) _emptyUntil = _rounds + RoundsToSettle;
        var isEmpty = newStore.IsUndecided || _rounds < _emptyUntil;
        // Nodes that have merely booted empty begin no recovery, so that their volumes still win.
        if (!_hasEnrolled && (isCopy || (isEmpty && RingRecovery.IsPending(state))))
        {
            _hasEnrolled = true;
            state = RingRecovery.Enrol(state, [Self], wallMs);
        }
        // The copy of a cluster's only node may belong to a cluster that has grown since.
        if (Others.Any() || _rounds >= RoundsToSettle) state = RingRecovery.Advance(state, Self, _met.Contains);
        node.Change(state);
        _pendingRounds = RingRecovery.IsPending(state) ? _pendingRounds + 1 : 0;
        if (_pendingRounds > RoundsToWarn) warnings.Raise("pending recovery", RingRecovery.PendingWarning, long.MaxValue);
        else warnings.Clear("pending recovery");
    }

    /// <returns>The merged state; null: the peer's difference is refused.</returns>
    public ClusterState? Merge(NodeId peer, ClusterState difference)
    {
        if (RingRecovery.Undoes(difference, node.State))
        {
            _met.Remove(peer);
            if (ServesWithMajority && !RingRecovery.TakesPart(node.State, Self))
            {
                _exchanging.Remove(peer);
                warnings.Raise("recovery", Refusal(peer), node.NowMs + WarningMs);
                return null;
            }
        }
        if (_exchanging.Remove(peer)) _met.Add(peer);
        (var state, difference) = RingRecovery.Align(node.State, Self, difference);
        return GossipExchange.Accept(state, peer, difference);
    }

    private static string Refusal(NodeId peer) =>
        $"node {peer} was recovered from copies or a backup, but most members still run with a later ring, and refuse its "
        + $"own. To keep this cluster, start {peer} empty; to follow the recovery, stop these members and start them one by one";
}
