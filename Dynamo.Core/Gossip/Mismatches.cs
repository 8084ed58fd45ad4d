using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>
/// The peers whose configuration does not match this node's. Neither side knows which one is wrong, so a node stops
/// serving only if a majority of its ring rejects it (docs/decisions/membership.md).
/// </summary>
internal sealed class Mismatches
{
    /// <summary>Begins the status warning of a rejected node.</summary>
    public const string Warning = "rejected by most of its ring";

    // A peer that has stopped must not count for ever. One that runs repeats its rejection every round.
    private const long LifetimeMs = 60_000;
    private const int MaxPeers = 1000;
    private readonly Dictionary<NodeAddress, Peer> _peers = [];

    public bool IsEmpty => _peers.Count == 0;

    public ImmutableHashSet<NodeAddress> Addresses => [.. _peers.Keys];

    public bool Contains(NodeAddress address) => _peers.ContainsKey(address);

    public bool IsOfOtherCluster(NodeAddress address) => _peers.GetValueOrDefault(address)?.Kind == Refusal.OtherCluster;

    /// <param name="isRejecter">The peer has refused this node's gossip. False: this node has refused the peer's.</param>
    /// <returns>True: the mismatch or the rejection is new.</returns>
    public bool Note(NodeId node, NodeAddress address, Refusal kind, bool isRejecter, long nowMs)
    {
        var known = _peers.GetValueOrDefault(address);
        if (kind is Refusal.Gone or Refusal.NameTaken || (known is null && _peers.Count >= MaxPeers)) return false;
        var peer = _peers[address] = new(node, kind, isRejecter || known is { IsRejecter: true }, nowMs + LifetimeMs)
        {
            IsNamesake = known is { IsNamesake: true } && kind == Refusal.OtherCluster,
        };
        return known?.IsRejecter != peer.IsRejecter;
    }

    /// <param name="comparedSettings">The message is part of a round. A heartbeat says nothing about settings or ids.</param>
    /// <returns>True: a mismatch has ended.</returns>
    public bool Admit(NodeAddress address, bool comparedSettings) =>
        _peers.TryGetValue(address, out var peer) && (comparedSettings || peer.Kind is not (Refusal.OtherSettings or Refusal.OtherCluster))
        && _peers.Remove(address);

    /// <summary>
    /// A member has been admitted, so a node of another cluster that has its name is not that member. The original of a
    /// renamed copy is such a namesake.
    /// </summary>
    /// <returns>True: a rejection has ceased to count.</returns>
    public bool Disown(NodeId member)
    {
        if (IsEmpty) return false;
        var namesakes = _peers.Values
            .Where(peer => peer.Node == member && peer is { Kind: Refusal.OtherCluster, IsNamesake: false })
            .ToList();
        namesakes.ForEach(peer => peer.IsNamesake = true);
        return namesakes.Count > 0;
    }

    public void Expire(long nowMs)
    {
        foreach (var (address, _) in _peers.Where(peer => peer.Value.UntilMs <= nowMs).ToArray()) _peers.Remove(address);
    }

    /// <summary>A node of another cluster may have a member's name, so a known member counts only at its address.</summary>
    public ImmutableArray<NodeId> Rejecters(ImmutableArray<NodeId> ring, ClusterState state) =>
    [
        .. ring.Intersect(
            from peer in _peers
            where peer.Value is { IsRejecter: true, IsNamesake: false }
            where (state.Members.GetValueOrDefault(peer.Value.Node)?.Address ?? peer.Key) == peer.Key
            select peer.Value.Node),
    ];

    public bool IsRejectedByMost(ImmutableArray<NodeId> ring, ClusterState state) =>
        Rejecters(ring, state).Length >= QuorumGroup.MajorityOf(ring).Needed;

    private sealed record Peer(NodeId Node, Refusal Kind, bool IsRejecter, long UntilMs)
    {
        public bool IsNamesake { get; set; }
    }
}
