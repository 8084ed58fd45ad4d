using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>Decides the feature level from the levels that peers announce (docs/decisions/compatibility.md).</summary>
/// <param name="isHeld">The operator keeps the level from rising.</param>
/// <param name="isNew">This node started with an empty store.</param>
internal sealed class LevelVotes(bool isHeld, bool isNew)
{
    private const FeatureLevel Latest = (FeatureLevel)NodeProtocol.Current;
    private const FeatureLevel Previous = Latest - 1;
    private static readonly ulong NoRing = GossipDigest.MarksOf(ClusterState.Empty).Parts[0];
    private readonly Dictionary<NodeId, Origin> _votes = [];
    private readonly HashSet<NodeId> _confirmed = [];
    private bool _hasPeers;

    /// <summary>The other founders, if this node is one; otherwise null.</summary>
    public ImmutableArray<NodeId>? CoFounders { get; init; }

    public FeatureLevel Announced(ClusterState state) =>
        !Holds(state) ? Latest : IsFounding(state) || IsAlone(state) ? Previous : state.Level;

    /// <summary>Keeps a held node from founding at the latest level. The oldest level raises no cluster in a merge.</summary>
    public ClusterState Start(ClusterState saved) => isHeld ? saved.With(new ClusterHeader(FeatureLevel.V050)) : saved;

    /// <summary>
    /// The level of a new cluster. With a held founder it is the previous release's, but only once all founders accept that:
    /// some of them may have lost their disks, and belong to a cluster that is held lower.
    /// </summary>
    /// <returns>Null: some founders are <see cref="Unheard"/>.</returns>
    public FeatureLevel? OfFounding(ClusterState state)
    {
        if (!isHeld && state.Header.Level is null && state.Ring.To.IsNone) return Latest;
        if (!IsFounding(state) || CoFounders is not { } others || !others.All(state.Members.ContainsKey)) return state.Level;
        if (Unheard(state).Any()) return null;
        return others.All(founder => _votes[founder].Protocol >= (int)Previous) ? Previous : state.Level;
    }

    /// <summary>The founders that this node knows only through others, and whose votes the founding needs.</summary>
    public IEnumerable<Member> Unheard(ClusterState state) => !IsFounding(state) ? [] :
        from founder in CoFounders ?? []
        where state.Members.ContainsKey(founder) && !_votes.ContainsKey(founder)
        select state.Members[founder];

    public bool IsTooOld(Origin peer, ClusterState state) => peer.Protocol < (int)NeededOf(state);

    /// <summary>Whether this node must give way to a peer that <see cref="IsTooOld"/>, and not the peer to this node.</summary>
    /// <remarks>One old node that returns must not end a cluster that has been upgraded without it.</remarks>
    public bool MustYield(Origin peer, ClusterState state)
    {
        if (!state.IsFounded || IsAlone(state)) return true;
        if (state.Level >= NodeProtocol.OldestMixed || !state.RingMembers.Contains(peer.Node)) return false;
        var upgraded = 1 + state.RingMembers.Count(_votes.ContainsKey);
        return upgraded < QuorumRules.Majority(state.RingMembers.Count());
    }

    /// <summary>Counts an admitted peer's vote. Before the founding, one old peer makes the level start at the oldest.</summary>
    /// <remarks>The peer's own cluster may be below the level that the peer accepts, and a merge only raises the level.</remarks>
    public ClusterHeader Heard(Origin peer, ClusterState state)
    {
        _hasPeers = true;
        if (state.Level < Latest && state.Members.ContainsKey(peer.Node)) _votes[peer.Node] = peer;
        var needed = state.Ring.To.IsNone ? Latest : state.Level;
        return peer.Protocol < (int)needed && (IsAlone(state) || (state.Ring.To.IsNone && state.Header.Level is null))
            ? state.Header with { Level = FeatureLevel.V050 } : state.Header;
    }

    /// <summary>A lone founder that meets a running cluster drops its own header, and receives the cluster's.</summary>
    public ClusterHeader Met(StateMarks peer, ClusterState state) =>
        IsAlone(state) && peer is { Members.Length: > 1, Parts: [var ring, ..] } && ring != NoRing ? default : state.Header;

    /// <summary>
    /// Raises the level if all members accept it. A member that is down may be rolling back, so each must be seen running
    /// after the last has accepted, though not all at once.
    /// </summary>
    public ClusterHeader Count(ClusterView view)
    {
        var state = view.State;
        if (Holds(state) || state.Level >= Latest || view.Ring.IsNone || (_hasPeers && IsAlone(state))) return state.Header;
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

    private bool IsBelowMixed(ClusterState state) =>
        state.IsFounded && state.Level < NodeProtocol.OldestMixed && !IsFounding(state) && !IsAlone(state);

    private FeatureLevel NeededOf(ClusterState state) => IsBelowMixed(state) ? Latest
        : IsAlone(state) || state.Level < NodeProtocol.OldestMixed ? NodeProtocol.OldestMixed : state.Level;

    private bool IsFounding(ClusterState state) =>
        isNew && state.Level == FeatureLevel.V050 && (state.Ring.To.IsNone || state.Ring.IsProvisional);

    // Such a node may be a founder that lost its disk, whose real cluster is at a lower level.
    private bool IsAlone(ClusterState state) => isNew && state.Members.Count == 1;
}
