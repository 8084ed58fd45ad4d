using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Reads and sets the data centres of a cluster's buckets.</summary>
internal static class BucketScopes
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A directory lacks the link state, so a node is asked for it.</summary>
    public static async Task<LinkState> LinksAsync(
        NodeQuestions nodes, ClusterDirectory cluster, NodeAddress node, TimeSpan timeout, CancellationToken cancellation) =>
        cluster.State.Level < FeatureLevel.V060 ? LinkState.Empty
        : (await nodes.AskLinksAsync(node, new LinkReportRequest(true), timeout, cancellation)).State;

    public static Dictionary<string, IReadOnlyList<string>> Of(LinkState links) => links.Scopes
        .Where(scope => !scope.Value.Items.IsEmpty).ToDictionary(scope => scope.Key, IReadOnlyList<string> (scope) => scope.Value.Items);

    /// <summary>Returns once every running node has the lists: a node without them would send the records to other sites.</summary>
    /// <param name="down">Nodes to which the restore writes nothing.</param>
    /// <exception cref="BackupException">A list was refused, or has not reached a node.</exception>
    public static async Task SetAsync(
        DynamoAdmin admin, ClusterDirectory cluster, NodeAddress contact, IReadOnlyDictionary<string, IReadOnlyList<string>> scopes,
        IReadOnlyList<NodeId> down, TimeSpan timeout, CancellationToken cancellation)
    {
        if (scopes.Count == 0) return;
        foreach (var (bucket, sites) in scopes)
        {
            try
            {
                await admin.SetBucketDatacentersAsync(contact, bucket, sites, timeout, cancellation);
            }
            catch (DynamoBadRequestException e)
            {
                throw new BackupException($"no record was restored: {e.Message}. To override the backup's list of data centres, "
                    + $"run 'dynamo admin bucket {bucket} --datacenters' first", e);
            }
        }
        var deadline = admin.Nodes.Now + timeout;
        foreach (var member in cluster.State.Present.Where(member => member.Status != MemberStatus.Joining && !down.Contains(member.Id)))
        {
            while (!scopes.Keys.All((await LinksAsync(admin.Nodes, cluster, member.Address, timeout, cancellation)).Scopes.ContainsKey))
            {
                if (admin.Nodes.Now > deadline)
                    throw new BackupException($"no record was restored: node {member.Id} has not learned the buckets' data centres");
                await admin.Nodes.Pause(PollInterval, cancellation);
            }
        }
    }
}
