using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>
/// A store whose running commit has outlasted the request timeout cannot write in time. Its node still serves gets, and stays
/// ready.
/// </summary>
internal static class HungDisks
{
    public static bool IsHung(TimeSpan commitAge, TimeSpan requestTimeout) => commitAge >= requestTimeout;

    public static string WarningOf(NodeId node) =>
        $"the disk of node {node} hangs: a commit has outlasted dynamo.request.timeout";
}
