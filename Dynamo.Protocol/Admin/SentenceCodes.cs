using Dynamo.Core.Gossip;
using Dynamo.Core.Replicas;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// Reads the code that may end a refusal or a status. 0.15.0 rejects a message with a code, and no node knows the release of
/// its caller, so this release sends none. A message without a code gets it from these sentences, which must not change.
/// </summary>
internal static class SentenceCodes
{
    public static AdminRefused WithCode(this ref ByteReader from, AdminRefused refused) => refused with
    {
        MayHaveTakenEffect = from.AtEnd
            ? refused.Reason.EndsWith("the command may still take effect: see 'dynamo admin status'", StringComparison.Ordinal)
            : from.Bool(),
    };

    public static FeedRefused WithCode(this ref ByteReader from, FeedRefused refused) => refused with
    {
        IsOfShorterRetention = from.AtEnd ? refused.Reason == "the feed's retention was shortened" : from.Bool(),
    };

    public static NodeStatus WithCode(this ref ByteReader from, NodeStatus status) => status with
    {
        Conditions = from.AtEnd
            ? status.Warnings.Aggregate(NodeConditions.None, (all, warning) => all | ConditionsIn(warning, status))
            : (NodeConditions)from.Byte(),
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
