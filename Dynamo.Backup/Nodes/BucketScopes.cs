using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Reads the data centres of a cluster's buckets.</summary>
internal static class BucketScopes
{
    /// <summary>A directory lacks the link state, so a node is asked for it.</summary>
    public static async Task<LinkState> LinksAsync(
        NodeQuestions nodes, ClusterDirectory cluster, NodeAddress node, TimeSpan timeout, CancellationToken cancellation) =>
        cluster.State.Level < FeatureLevel.V060 ? LinkState.Empty
        : (await nodes.AskLinksAsync(node, new LinkReportRequest(true), timeout, cancellation)).State;

    public static Dictionary<string, IReadOnlyList<string>> Of(LinkState links) => links.Scopes
        .Where(scope => !scope.Value.Items.IsEmpty).ToDictionary(scope => scope.Key, IReadOnlyList<string> (scope) => scope.Value.Items);
}
