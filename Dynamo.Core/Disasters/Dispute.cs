using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Disasters;

/// <summary>
/// The peers that have shown a node another history than its own. Nothing in two histories says which of them the
/// operator wants, so the majority of the ring decides (docs/decisions/disasters.md).
/// </summary>
internal sealed record Dispute
{
    /// <summary>A smaller ring has no majority without the node itself.</summary>
    public const int MinRing = 3;

    public static readonly Dispute None = new();

    /// <summary>The peers of a recovery that would end this node's history.</summary>
    public ImmutableSortedSet<NodeId> Recovered { get; private init; } = [];

    /// <summary>Those of them that count for the recovery. The others may merely have adopted it from a peer.</summary>
    public ImmutableSortedSet<NodeId> Witnesses { get; private init; } = [];

    /// <summary>The peers of a history that this node's recovery would end.</summary>
    public ImmutableSortedSet<NodeId> Earlier { get; private init; } = [];

    /// <summary>The members of the recovered ring.</summary>
    public ImmutableArray<NodeId> RecoveredRing { get; private init; } = [];

    /// <summary>The entries in the refused differences, which have the addresses of those members.</summary>
    public ImmutableSortedDictionary<NodeId, Member> RecoveredMembers { get; private init; } =
        ClusterState.Empty.Members;

    public bool IsEmpty => Recovered.IsEmpty && Earlier.IsEmpty;

    public static string Refusal(IReadOnlyList<NodeId> peers) =>
        "the history of a restore or a start from copies is refused, because too few members have it: "
        + $"{NodeNames.Some([.. peers])}. To keep this cluster, stop those nodes, and start them on their own volumes "
        + "or empty. To follow the recovery, stop all nodes that say this, create the file is-a-copy in their data "
        + "directories, and start them again";

    public static string Outvoted(NodeId self) =>
        $"node {self} has the history of a restore or a start from copies, but most members run without that "
        + "recovery or on new disks, so it serves no requests. To keep the cluster without the recovery, start it on "
        + "its own volume or empty. To keep the recovery, start the other members empty, or with the file is-a-copy in "
        + "their data directories";

    /// <summary>The peer has shown a recovery that would end this node's history.</summary>
    public Dispute WithRecovered(NodeId peer, ClusterState difference, ClusterState own)
    {
        // A difference has no ring if the two rings are equal.
        ImmutableArray<NodeId> ring = [.. (difference.Ring.To.IsNone ? own : difference).RingMembers];
        var isWitness = ring.Contains(peer) && !Abstains(difference, peer);
        return this with
        {
            Recovered = Recovered.Add(peer),
            Witnesses = isWitness ? Witnesses.Add(peer) : Witnesses.Remove(peer),
            Earlier = Earlier.Remove(peer),
            RecoveredRing = ring,
            RecoveredMembers = RecoveredMembers.SetItems(difference.Members),
        };
    }

    public Dispute WithEarlier(NodeId peer) => Without(peer) with { Earlier = Earlier.Add(peer) };

    /// <summary>The peer has shown this node's own history.</summary>
    public Dispute Without(NodeId peer) => IsEmpty ? this : this with
    {
        Recovered = Recovered.Remove(peer),
        Witnesses = Witnesses.Remove(peer),
        Earlier = Earlier.Remove(peer),
    };

    /// <summary>Whether most of this node's ring runs the recovery.</summary>
    public bool HasRecoveredMajority(ClusterState own, Func<NodeId, bool> isUnreachable) =>
        AreMajority(Witnesses.Where(peer => !isUnreachable(peer)), [.. own.RingMembers]);

    /// <summary>
    /// Whether a peer has refused this node's recovery, and most of the ring has done so or abstains. A peer that stops
    /// does not withdraw its refusal.
    /// </summary>
    public bool IsOutvoted(ClusterState own)
    {
        if (Earlier.IsEmpty) return false;
        ImmutableArray<NodeId> ring = [.. own.RingMembers];
        if (ring.Length < MinRing || !ring.Any(Earlier.Contains)) return false;
        return AreMajority(Earlier.Union(ring.Where(member => Abstains(own, member))), ring);
    }

    /// <summary>The members that count as down for requests, although gossip with them goes on.</summary>
    public IEnumerable<NodeId> RefusedMembers(ClusterState own) =>
        Recovered.Where(peer => own.Members.GetValueOrDefault(peer) is { IsGone: false });

    /// <summary>
    /// Whether the recovery runs as a cluster of its own, and is more than one member on the wrong disk.
    /// </summary>
    public bool IsRecoveredCluster(NodeId self, ClusterState own, Func<NodeId, bool> isUnreachable)
    {
        NodeId[] witnesses = [.. Witnesses.Where(peer => !isUnreachable(peer))];
        if (witnesses is [var only] && own.RingMembers.Contains(only)) return false;
        return AreMajority(witnesses, RecoveredRing.Remove(self));
    }

    // Whether the node's store has replaced one of the recovery, and has no history of its own until it has refilled.
    private static bool Abstains(ClusterState recovered, NodeId node)
    {
        if (!PossibleLoss.IsReplaced(recovered, node)) return false;
        // This store has set its records aside, so it has seen a majority for the recovery.
        if (recovered.Entries[EntryTag.PredatesRestore, node.Name].IsOn) return false;
        // The stores that begin a recovery refill too, but before the first answer in their names.
        return new RollCalls(recovered).HasAnsweredAny(node);
    }

    private static bool AreMajority(IEnumerable<NodeId> nodes, ImmutableArray<NodeId> ring) =>
        nodes.Count(ring.Contains) >= QuorumRules.Majority(ring.Length);
}
