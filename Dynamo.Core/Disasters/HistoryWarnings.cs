using Dynamo.Core.Ring;

namespace Dynamo.Core.Disasters;

/// <summary>What status and the log say when two histories meet. Only the operator knows which one to keep.</summary>
internal static class HistoryWarnings
{
    /// <summary>Follows the node's name in the warning of a node that is outvoted.</summary>
    public const string OutOfService = "serves no requests, because its disk is from";

    private const string Recovery = "a restore or a start from copies";
    private const string Mark = "with the file is-a-copy in the data directory, which can bring deleted keys back";

    private const string Salvage =
        "A disk of either side may hold the only copy of a write, so run 'dynamo admin salvage' on it before you replace it";

    /// <summary>For a node that goes on serving.</summary>
    /// <param name="side">That of the peers.</param>
    public static string Refusal(IReadOnlyCollection<NodeId> peers, HistorySide side) => side == HistorySide.Later
        ? $"the history of {Recovery} is refused, on the disks of {NodeNames.Some(peers)}. {Salvage}. To keep this "
            + "cluster, start those nodes on their own volumes or empty. To follow the recovery, stop all nodes that say "
            + $"this, and start them {Mark}"
        : $"the history from before {Recovery} is refused, on the disks of {NodeNames.Some(peers)}. {Salvage}. To keep "
            + $"this cluster, start those nodes empty, or {Mark}";

    /// <param name="side">That of the peers.</param>
    public static string Outvoted(NodeId self, IReadOnlyCollection<NodeId> peers, HistorySide side) => side == HistorySide.Later
        ? $"node {self} {OutOfService} before {Recovery}, and too few of the nodes that it has met are on its side. The "
            + $"recovery is on {NodeNames.Some(peers)}. {Salvage}. To follow the recovery, start this node empty, or {Mark}. "
            + "To give the recovery up, start those nodes on their own volumes or empty"
        : $"node {self} {OutOfService} {Recovery}, and too few of the nodes that it has met are on its side. The recovery "
            + $"is not on {NodeNames.Some(peers)}. {Salvage}. To give the recovery up, start this node on its own volume or "
            + $"empty. To keep it, start those nodes empty, or {Mark}";
}
