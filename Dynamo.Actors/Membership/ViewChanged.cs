using Dynamo.Core.Clocks;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Membership;

/// <summary>Sent by the gossiper to the node's other actors, at the start and after each change.</summary>
public sealed record ViewChanged(ClusterView View, ulong StateHash)
{
    /// <summary>The time by which values expire; null: no clock has been measured.</summary>
    public ClusterTime? Time { get; init; }
}
