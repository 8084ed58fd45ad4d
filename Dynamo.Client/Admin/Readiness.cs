using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;

namespace Dynamo.Client.Admin;

internal static class Readiness
{
    /// <returns>Why the node takes no requests, as in "is drained"; null: it takes them.</returns>
    public static string? WhyNot(NodeStatus status) => status switch
    {
        { RingEpoch: 0 } when status.Conditions.HasFlag(NodeConditions.IsRejected) => $"is {Mismatches.Warning}: its log says why",
        { RingEpoch: 0 } when WhyWaiting(status) is { } waiting => waiting,
        { RingEpoch: 0 } => "has no ring yet, or is confirming its membership",
        { IsDraining: true } => "is drained",
        _ => null,
    };

    /// <returns>The warning to show, with its cures. Null: the node has a cluster.</returns>
    public static string? WhyWaiting(NodeStatus status) => status.Conditions.HasFlag(NodeConditions.WaitsForCluster)
        ? status.Warnings.FirstOrDefault(warning => warning.StartsWith(Joining.Warning, StringComparison.Ordinal), Joining.Warning)
        : null;
}
