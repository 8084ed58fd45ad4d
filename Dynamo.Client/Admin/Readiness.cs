using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;

namespace Dynamo.Client.Admin;

internal static class Readiness
{
    /// <returns>Why the node takes no requests, as in "is drained"; null: it takes them.</returns>
    public static string? WhyNot(NodeStatus status) => status switch
    {
        { RingEpoch: 0 } when status.Warnings.Any(w => w.StartsWith(Mismatches.Warning, StringComparison.Ordinal)) =>
            $"is {Mismatches.Warning}: its log names the setting that differs",
        _ when IsOutvoted(status) => "has a disk from the other side of a recovery: its log says what to do",
        { RingEpoch: 0 } => "has no ring yet, or is confirming its membership",
        { IsDraining: true } => "is drained",
        _ => null,
    };

    public static bool IsOutvoted(NodeStatus status) =>
        status.RingEpoch == 0 && status.Warnings.Any(w => w.Contains(HistoryWarnings.OutOfService, StringComparison.Ordinal));
}
