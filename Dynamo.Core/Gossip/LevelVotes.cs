using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>Decides the feature level from the levels that peers announce (docs/decisions/compatibility.md).</summary>
/// <param name="isHeld">The operator keeps the level from rising.</param>
/// <param name="isNew">This node started with an empty store.</param>
internal sealed class LevelVotes(bool isHeld, bool isNew)
{
    private const FeatureLevel Latest = (FeatureLevel)NodeProtocol.Current;
    private static readonly ulong NoRing = GossipDigest.MarksOf(ClusterState.Empty).Parts[0];
    private readonly Dictionary<NodeId, Origin> _votes = [];
    private readonly HashSet<NodeId> _confirmed = [];
    private bool _hasPeers;

    public FeatureLevel Announced(ClusterState state) => isHeld && state.Level < Latest ? state.Level : Latest;

    /// <summary>A held node founds its cluster at the oldest level.</summary>
    public ClusterState Start(ClusterState saved) => isHeld ? saved.With(new ClusterHeader(FeatureLevel.V050)) : saved;

    public bool IsTooOld(Origin peer, ClusterState state) => peer.Protocol < (int)state.Level && !IsAlone(state);

    /// <summary>Counts an admitted peer's vote. Before the founding, one old peer makes the level start at the oldest.</summary>
    /// <remarks>The peer's own cluster may be below the level that the peer accepts, and a merge only raises the level.</remarks>
    public ClusterHeader Heard(Origin peer, ClusterState state)
    {
        _hasPeers = true;
        if (state.Level < Latest && state.Members.ContainsKey(peer.Node)) _votes[peer.Node] = peer;
        return peer.Protocol < (int)Latest && (IsAlone(state) || (state.Ring.To.IsNone && state.Header.Level is null))
            ? state.Header with { Level = (FeatureLevel)NodeProtocol.Oldest } : state.Header;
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
        if (isHeld || state.Level >= Latest || view.Ring.IsNone || (_hasPeers && IsAlone(state))) return state.Header;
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

    // Such a node may be a founder that lost its disk, whose real cluster is at a lower level.
    private bool IsAlone(ClusterState state) => isNew && state.Members.Count == 1;
}
