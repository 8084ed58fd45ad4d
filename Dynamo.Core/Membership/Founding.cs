using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>
/// Makes the first ring, which needs no agreement: each founder derives the same one from the founders' entries. But a founder that lost its disk belongs to a cluster
/// that has a ring already, and settings of its buckets. So it first meets the other founders, who tell it, or waits some rounds for them.
/// </summary>
/// <param name="replicas">The default N of the buckets.</param>
/// <param name="hasSeeds">There are other nodes to ask.</param>
internal sealed class Founding(ImmutableArray<NodeId> founders, int partitions, int replicas, bool hasSeeds)
{
    private const int RoundsToWait = 10;
    private int _rounds = hasSeeds ? 0 : RoundsToWait;

    /// <summary>This founder's proposal for <see cref="ClusterHeader.FoundingId"/>.</summary>
    public long Id { get; init; }

    /// <summary>Chooses the new cluster's feature level; null: wait for it, as for a founder.</summary>
    internal Func<ClusterState, FeatureLevel?> LevelOf { get; init; } =
        state => state.Header.Level ?? (FeatureLevel)NodeProtocol.Current;

    /// <summary>This process has made a first ring, and has not merely received one.</summary>
    internal bool HasFounded { get; private set; }

    public void RoundBegan() => _rounds++;

    /// <returns>The state with the first ring, if it is time for this node to make one.</returns>
    public ClusterState Found(ClusterState state, NodeId self)
    {
        if (!state.Ring.Serving.IsNone || !founders.Contains(self)) return state;
        var level = LevelOf(state);
        if (_rounds < RoundsToWait && (level is null || !HasMetAll(state))) return state;
        HasFounded = true;
        return state.With(new ClusterHeader(level, Id)).With(FirstRing(state));
    }

    /// <summary>Equal weights, and no two zones of which one is shared: any even table suits these nodes.</summary>
    internal static bool AreAlike(IReadOnlyCollection<Claimant> nodes) => nodes.DistinctBy(node => node.Weight).Count() == 1
        && ClaimShares.ZonesOf([.. nodes]).Distinct().Count() is var zones && (zones == 1 || zones == nodes.Count);

    private RingVersion FirstRing(ClusterState state)
    {
        var byName = HashRing.Founding(founders, partitions, replicas);
        if (!founders.All(state.Members.ContainsKey)) return RingVersion.Founding(byName).AsProvisional();
        Claimant[] claimants = [.. founders.Distinct().Order().Select(founder => state.Members[founder].Claimant)];
        if (AreAlike(claimants)) return RingVersion.Founding(byName);
        var owners = Claim.Assign([.. Enumerable.Repeat(ImmutableArray<NodeId>.Empty, partitions)], claimants, replicas);
        owners = ClaimPrefixes.Order(owners, claimants, Enumerable.Range(1, replicas));
        return RingVersion.Founding(new HashRing(1, owners)).AsClaimed();
    }

    // Who has met a member of a cluster with a ring has received that ring before the member's entry.
    private bool HasMetAll(ClusterState state) => state.Members.Count > 1 && founders.All(state.Members.ContainsKey);
}
