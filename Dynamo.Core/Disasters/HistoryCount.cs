using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Disasters;

/// <summary>How a peer's <see cref="History"/> relates to a node's own.</summary>
internal enum HistorySide { Own, Earlier, Later }

/// <summary>The history that a node has last shown.</summary>
/// <param name="Address">Null: the node is in this process.</param>
/// <param name="Abstains">The node confirms no majority, and counts for no recovery that is in dispute.</param>
internal readonly record struct ShownHistory(NodeAddress? Address, HistorySide Side, bool Abstains);

/// <summary>
/// Counts the nodes on each side of a recovery, to decide whether this node serves (docs/decisions/disasters.md).
/// A wrong count changes no disk. A peer keeps its place until it shows another history.
/// </summary>
internal sealed record HistoryCount
{
    /// <summary>A stranger that keeps changing its name must not fill the memory.</summary>
    public const int MaxOutsiders = 1000;

    public static readonly HistoryCount None = new();

    /// <summary>This node's own entry is among them.</summary>
    public ImmutableSortedDictionary<NodeId, ShownHistory> Shown { get; private init; } =
        ImmutableSortedDictionary<NodeId, ShownHistory>.Empty;

    /// <summary>The peers that have shown an earlier or a later history.</summary>
    public ImmutableSortedSet<NodeId> Foreign { get; private init; } = [];

    /// <summary>At some time since the start, most of the ring had shown this node's history.</summary>
    public bool HasMetMajority { get; private init; }

    /// <param name="own">This node's state.</param>
    public HistoryCount With(NodeId node, ShownHistory shown, ClusterState own)
    {
        var isKnown = Shown.TryGetValue(node, out var known);
        if (isKnown && known == shown) return this;
        if (!isKnown && !own.Members.ContainsKey(node) && Shown.Count >= own.Members.Count + MaxOutsiders) return this;
        var next = this with
        {
            Shown = Shown.SetItem(node, shown),
            Foreign = shown.Side == HistorySide.Own ? Foreign.Remove(node) : Foreign.Add(node),
        };
        if (HasMetMajority) return next;
        var majority = QuorumRules.Majority(own.RingMembers.Count());
        return next with { HasMetMajority = next.OwnSide(own).Count(member => !member.Abstains) >= majority };
    }

    /// <summary>For a node that has adopted another history, to which the peers relate differently.</summary>
    public HistoryCount WithoutPeers() => None with { HasMetMajority = HasMetMajority };

    /// <summary>Whether the node must serve neither clients nor peers.</summary>
    public bool IsOutvoted(ClusterState own)
    {
        if (Foreign.IsEmpty) return false;
        NodeId[] against = [.. Foreign.Where(peer => !own.IsGone(peer) && CountsAgainst(Shown[peer]))];
        if (against.Length == 0) return false;
        // Outsiders do not count here, or old machines could stop a complete cluster.
        if (HasMetMajority)
            return against.Count(peer => IsMember(peer, own)) >= QuorumRules.Majority(own.RingMembers.Count());
        var isLater = against.Any(peer => Shown[peer].Side == HistorySide.Earlier);
        return against.Length >= OwnSide(own).Count(member => !(isLater && member.Abstains));
    }

    /// <summary>The members that count as down for requests, although gossip with them goes on.</summary>
    public IEnumerable<Member> RefusedMembers(ClusterState own) =>
        Foreign.Select(own.Members.GetValueOrDefault).OfType<Member>().Where(member => !member.IsGone);

    private static bool CountsAgainst(ShownHistory peer) => peer.Side == HistorySide.Earlier || !peer.Abstains;

    private IEnumerable<ShownHistory> OwnSide(ClusterState own) =>
        from node in Shown
        where node.Value.Side == HistorySide.Own && IsMember(node.Key, own)
        select node.Value;

    // An old machine may have a member's name.
    private bool IsMember(NodeId node, ClusterState own) =>
        own.Ring.Standings.ContainsKey(node) && !own.IsGone(node)
        && (Shown[node].Address is not { } address || !own.Members.TryGetValue(node, out var member) || member.Address == address);
}
