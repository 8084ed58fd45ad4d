using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>The sender of a gossip message.</summary>
/// <param name="Protocol">The version of the protocol between nodes that it uses; see <see cref="NodeProtocol"/>.</param>
/// <param name="Seal">Shows that it has the cluster's secret; see <c>ClusterSeal</c>.</param>
internal readonly record struct Origin(string Cluster, NodeId Node, long Incarnation, int Protocol, ulong Seal);

/// <summary>The version of the protocol between nodes. A node announces the highest <see cref="FeatureLevel"/> that it accepts.</summary>
internal static class NodeProtocol
{
    public const int Current = (int)FeatureLevel.V0160;

    /// <summary>The lowest level at which the previous release behaves as this one expects.</summary>
    public const FeatureLevel OldestMixed = FeatureLevel.V0150;
}
