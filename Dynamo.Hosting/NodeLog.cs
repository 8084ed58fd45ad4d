using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace Dynamo.Hosting;

internal static partial class NodeLog
{
    [LoggerMessage(1, LogLevel.Information, "node {Node} of cluster {Cluster} is up at {Address}, engine {Engine}")]
    public static partial void IsUp(this ILogger logger, NodeId node, string cluster, NodeAddress address, string engine);

    [LoggerMessage(2, LogLevel.Information, "node {Node} has stopped")]
    public static partial void HasStopped(this ILogger logger, NodeId node);

    [LoggerMessage(3, LogLevel.Warning, "{Words}")]
    public static partial void IsGone(this ILogger logger, string words);

    [LoggerMessage(4, LogLevel.Critical, "{Words}")]
    public static partial void HasFailed(this ILogger logger, string words);

    [LoggerMessage(5, LogLevel.Warning, "{Key} = '{Host}': anyone who can reach the port can read, write and administer the cluster (dynamo.network.trusted)")]
    public static partial void IsOpen(this ILogger logger, string key, string host);

    [LoggerMessage(6, LogLevel.Warning, "{Words}")]
    public static partial void IsWarned(this ILogger logger, string words);

    [LoggerMessage(8, LogLevel.Warning,
        "node {Node} waits for its disk before it stops: a commit has run for {Seconds} s. Killing the process is no worse than a crash")]
    public static partial void AwaitsCommit(this ILogger logger, NodeId node, long seconds);

    [LoggerMessage(9, LogLevel.Warning, "node {Node} waits for its actors to end and its store to close before it stops")]
    public static partial void AwaitsEnd(this ILogger logger, NodeId node);
}
