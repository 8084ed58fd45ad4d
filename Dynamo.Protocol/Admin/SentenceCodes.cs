using Dynamo.Core.Gossip;
using Dynamo.Core.Replicas;

namespace Dynamo.Protocol;

/// <summary>
/// Gives a refusal or a status that has crossed the wire its code again. Their formats have no field for one, and no node
/// knows whether its caller could read a newer format. So these sentences must not change.
/// </summary>
internal static class SentenceCodes
{
    public static AdminRefused WithCode(this AdminRefused refused) => refused with
    {
        MayHaveTakenEffect =
            refused.Reason.EndsWith("the command may still take effect: see 'dynamo admin status'", StringComparison.Ordinal),
    };

    public static FeedRefused WithCode(this FeedRefused refused) =>
        refused with { IsOfShorterRetention = refused.Reason == "the feed's retention was shortened" };

    public static NodeStatus WithCode(this NodeStatus status) => status with
    {
        Conditions = status.Warnings.Aggregate(NodeConditions.None, (all, warning) => all | ConditionsIn(warning, status)),
    };

    private static NodeConditions ConditionsIn(string warning, NodeStatus status)
    {
        if (warning == HungDisks.WarningOf(status.Node)) return NodeConditions.HasHungDisk;
        if (warning.StartsWith("rejected by most of its ring", StringComparison.Ordinal)) return NodeConditions.IsRejected;
        if (!warning.StartsWith("waits for a cluster", StringComparison.Ordinal)) return NodeConditions.None;
        return warning.Contains("dynamo admin init --from-copies", StringComparison.Ordinal)
            ? NodeConditions.WaitsForCluster | NodeConditions.WaitsAsCopy
            : NodeConditions.WaitsForCluster;
    }
}
