using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>
/// A store whose running commit has outlasted the request timeout cannot write in time. Its node still serves gets, and stays
/// ready. A status has no field for this, so the wording of the warning is part of the protocol.
/// </summary>
internal static class HungDisks
{
    /// <returns>Null: the disk does not hang.</returns>
    public static string? WarningOf(NodeId node, TimeSpan commitAge, TimeSpan requestTimeout) =>
        commitAge >= requestTimeout ? TextOf(node) : null;

    /// <param name="warnings">Those of the node's status.</param>
    public static bool IsReported(NodeId node, IEnumerable<string> warnings) => warnings.Contains(TextOf(node));

    private static string TextOf(NodeId node) =>
        $"the disk of node {node} hangs: a commit has outlasted dynamo.request.timeout";
}
