using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>Decides the feature level from the levels that peers announce (docs/decisions/membership.md).</summary>
/// <param name="isHeld">The operator keeps the level from rising.</param>
internal sealed class LevelVotes(bool isHeld)
{
    private const FeatureLevel Latest = (FeatureLevel)NodeProtocol.Current;
    private const FeatureLevel Previous = Latest - 1;
    private readonly Dictionary<NodeId, Origin> _votes = [];
    private readonly HashSet<NodeId> _confirmed = [];

    public FeatureLevel Announced(ClusterState state) => !Holds(state) ? Latest : state.IsFounded ? state.Level : Previous;

    public static bool IsTooOld(Origin peer, ClusterState state) => peer.Protocol < (int)NeededOf(state);

    /// <summary>Whether this node must give way to a peer that <see cref="IsTooOld"/>, and not the peer to this node.</summary>
    /// <remarks>One old node that returns must not end a cluster that has been upgraded without it.</remarks>
    public bool MustYield(Origin peer, ClusterState state)
    {
        if (!state.IsFounded) return true;
        if (state.Level >= NodeProtocol.OldestMixed || !state.RingMembers.Contains(peer.Node)) return false;
        var upgraded = 1 + state.RingMembers.Count(_votes.ContainsKey);
        return upgraded < QuorumRules.Majority(state.RingMembers.Count());
    }

    /// <summary>Counts an admitted peer's vote.</summary>
    public void Heard(Origin peer, ClusterState state)
    {
        if (state.Level < Latest && state.Members.ContainsKey(peer.Node)) _votes[peer.Node] = peer;
    }

    /// <summary>
    /// Raises the level if all members accept it. A member that is down may be rolling back, so each must be seen running
    /// after the last has accepted, though not all at once.
    /// </summary>
    public ClusterHeader Count(ClusterView view)
    {
        var state = view.State;
        if (Holds(state) || state.Level >= Latest || view.Ring.IsNone) return state.Header;
        var voters = state.Holders.Union(state.Present.Where(member => view.IsHealthy(member.Id)))
            .Where(member => member.Id != view.Self).ToArray();
        if (view.Ring.Nodes.Any(state.IsUnmetOwner) || !voters.All(member => VoteOf(member) is not null))
        {
            _confirmed.Clear();
            return state.Header;
        }
        _confirmed.UnionWith(
            from member in voters
            where view.IsHealthy(member.Id) && VoteOf(member)?.Incarnation >= member.Incarnation
            select member.Id);
        return voters.All(member => _confirmed.Contains(member.Id)) ? state.Header with { Level = Latest } : state.Header;

        Origin? VoteOf(Member member) => _votes.TryGetValue(member.Id, out var vote) && vote.Protocol >= (int)Latest ? vote : null;
    }

    // Below the oldest mixed level there is no rollback to hold the level for.
    private bool Holds(ClusterState state) => isHeld && state.Level < Latest && !IsBelowMixed(state);

    private static bool IsBelowMixed(ClusterState state) => state.IsFounded && state.Level < NodeProtocol.OldestMixed;

    private static FeatureLevel NeededOf(ClusterState state) =>
        IsBelowMixed(state) ? Latest : state.IsFounded ? state.Level : NodeProtocol.OldestMixed;
}
