using Dynamo.Actors.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Tests.Support;

/// <summary>Makes clusters at the older feature levels, at which this release founds none.</summary>
internal static class OldFounding
{
    /// <summary>Gives a founder's new store the first ring of such a cluster. The node must hold its level.</summary>
    public static Task SaveAsync(
        IStorageEngine engine, IEnumerable<NodeId> founders, int partitions, int replicas,
        FeatureLevel level = FeatureLevel.V050)
    {
        var ring = RingVersion.Founding(HashRing.Founding(founders, partitions, replicas));
        return SavedState.SaveAsync(engine, ClusterState.Empty.With(new ClusterHeader(level, FoundingId: 1)).With(ring));
    }
}
