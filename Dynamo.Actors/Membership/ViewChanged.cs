using Dynamo.Core.Clocks;
using Dynamo.Core.Replicas;
using Dynamo.Core.Tombstones;

namespace Dynamo.Actors.Membership;

/// <summary>Sent by the gossiper to the node's other actors, at the start and after each change.</summary>
internal sealed record ViewChanged(ClusterView View, ulong StateHash)
{
    /// <summary>The time by which values expire; null: no clock has been measured.</summary>
    public ClusterTime? Time { get; init; }

    /// <summary>The store's last commit whose tombstones have outlasted enough roll calls to be reaped.</summary>
    internal long ReapableUpTo { get; init; } = long.MaxValue;

    /// <summary>The layout for which this node's store may vouch, and the last call that has completed.</summary>
    internal VouchBasis Basis { get; init; }
}
