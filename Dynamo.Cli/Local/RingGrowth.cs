using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Local;

/// <summary>
/// Finds out whether a local cluster has outgrown its only founder, which must then never found one again.
/// </summary>
internal static class RingGrowth
{
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(2);

    /// <summary>Asks the running nodes, and rewrites the generated configuration if the ring has grown.</summary>
    /// <returns>The cluster, which the caller must save.</returns>
    /// <exception cref="FailedException">A file cannot be written.</exception>
    public static async Task<LocalCluster> NoteAsync(
        ClusterFolder folder, LocalCluster cluster, Lazy<DynamoAdmin> admin)
    {
        // A cluster without any data must be founded again, as after each stop of the memory engine.
        if (cluster.Engine == "memory" || !cluster.Nodes.Any(node => HasFiles(folder.DataOf(node.Name))))
            return cluster with { HasOutgrownFounder = null };
        if (cluster is not { FounderNames: [var founder], Nodes.Count: > 1, HasOutgrownFounder: not true })
            return cluster;
        foreach (var node in cluster.Present.Where(NodeProcesses.IsRunning))
        {
            if (await TryRingAsync(admin, node) is not { Epoch: > 0 } ring) continue;
            if (!cluster.Nodes.Any(other => other.Name != founder && ring.PartitionsOf(new NodeId(other.Name)) > 0))
                break;
            cluster = cluster with { HasOutgrownFounder = true };
            NodeFiles.Write(folder, cluster, cluster.Present.Where(present => present.Name == founder));
            break;
        }
        return cluster;
    }

    private static bool HasFiles(string directory) =>
        Directory.Exists(directory)
        && Directory.EnumerateFiles(directory, "*", new EnumerationOptions { RecurseSubdirectories = true }).Any();

    // A node may be down or starting, or may need a certificate that the command lacks.
    private static async Task<RingInfo?> TryRingAsync(Lazy<DynamoAdmin> admin, LocalNode node)
    {
        try
        {
            return await admin.Value.RingAsync(NodeAddress.Parse(node.Address), AskLimit);
        }
        catch (DynamoException)
        {
            return null;
        }
    }
}
