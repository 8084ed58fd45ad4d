using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>Makes the ring of a new cluster.</summary>
internal static class FirstRing
{
    /// <param name="founders">By name.</param>
    /// <param name="replicas">The default N of the buckets.</param>
    public static RingVersion Of(IReadOnlyCollection<Member> founders, int partitions, int replicas)
    {
        Claimant[] claimants = [.. founders.Select(founder => founder.Claimant)];
        if (AreAlike(claimants))
            return RingVersion.Founding(HashRing.Founding([.. founders.Select(founder => founder.Id)], partitions, replicas));
        var owners = Claim.Assign([.. Enumerable.Repeat(ImmutableArray<NodeId>.Empty, partitions)], claimants, replicas);
        owners = ClaimPrefixes.Order(owners, claimants, Enumerable.Range(1, replicas));
        return RingVersion.Founding(new HashRing(1, owners)).AsClaimed();
    }

    /// <summary>Equal weights, and no two zones of which one is shared: any even table suits these nodes.</summary>
    public static bool AreAlike(IReadOnlyCollection<Claimant> nodes) => nodes.DistinctBy(node => node.Weight).Count() == 1
        && ClaimShares.ZonesOf([.. nodes]).Distinct().Count() is var zones && (zones == 1 || zones == nodes.Count);
}
