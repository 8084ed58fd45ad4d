using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Gives buckets their options before a restore writes their records.</summary>
internal sealed class BucketSetup(BucketPatcher patcher, IReadOnlyList<BucketPatch> patches)
{
    /// <exception cref="BackupException">The cluster would refuse a patch.</exception>
    public async Task ValidateAsync(ClusterDirectory cluster)
    {
        foreach (var patch in patches) await ExplainedAsync(patch, () => patcher.ValidateAsync(cluster, patch));
    }

    /// <param name="running">The nodes that get records. Without a bucket's sites, they would send them to all sites.</param>
    /// <exception cref="BackupException">A patch was refused, or its sites have not reached a node.</exception>
    public async Task ApplyAsync(IReadOnlyCollection<NodeId> running, CommandSteps steps)
    {
        foreach (var patch in patches) await ExplainedAsync(patch, () => ApplyOneAsync(patch));

        async Task ApplyOneAsync(BucketPatch patch)
        {
            var result = await patcher.RunAsync(patch, change: null);
            steps.Done($"{patch}");
            if (patch.Sites is not null && result.Unreached.Intersect(running).ToArray() is [var node, ..])
                throw new BackupException($"no record was restored: node {node} has not learned the buckets' data centres");
        }
    }

    private static async Task ExplainedAsync(BucketPatch patch, Func<Task> send)
    {
        try
        {
            await send();
        }
        catch (DynamoBadRequestException e) when (patch.Sites is not null)
        {
            throw new BackupException($"no record was restored: {e.Message}. To override the backup's list of data centres, "
                + $"run 'dynamo admin bucket {patch.Bucket} --datacenters' first", e);
        }
    }
}
