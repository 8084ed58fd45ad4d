using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Brings a running node into a cluster's gossip, and finds out why it does not come.</summary>
internal sealed class Introduction(NodeQuestions nodes, NodeAddress contact, NodeAddress newcomer, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(200);

    // A refusal before the newcomer was mended is forgotten by then.
    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(1);

    // As long as a dial may take.
    private static readonly TimeSpan ReachLimit = TimeSpan.FromSeconds(5);

    /// <summary>See <see cref="DynamoAdmin.IntroduceAsync"/>.</summary>
    public async Task<NodeId> RunAsync()
    {
        var theirs = await nodes.DirectoryAsync(newcomer, timeout, cancellation).ConfigureAwait(false);
        var ours = await nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        if (theirs.ClusterName != ours.ClusterName)
            throw new DynamoBadRequestException($"the node at {newcomer} belongs to cluster '{theirs.ClusterName}', not '{ours.ClusterName}'");
        var began = nodes.Now;
        while (!ours.State.Members.ContainsKey(theirs.Node))
        {
            if (nodes.Now - began > RefusalPause && await NodeQuestions.MaybeAsync(() => RefusalAsync(theirs)).ConfigureAwait(false) is { Length: > 0 } refusal)
                throw new DynamoBadRequestException(refusal);
            if (nodes.Now - began > timeout) throw new DynamoUnavailableException($"node {theirs.Node} at {newcomer} did not become known to the cluster within {timeout.TotalSeconds:0.###}s");
            nodes.Introduce(contact, newcomer);
            // A node that waits for a cluster trusts no caller, and may have no seeds.
            if (ClusterId.Of(theirs.State) is null) nodes.Introduce(newcomer, ours.State.Members[ours.Node].Address);
            await nodes.Pause(Between, cancellation).ConfigureAwait(false);
            ours = await nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        }
        await DemandReachAsync(ours, ours.State.Members[theirs.Node]).ConfigureAwait(false);
        return theirs.Node;
    }

    private async Task<string> RefusalAsync(ClusterDirectory theirs)
    {
        var query = new RefusalQuery(theirs.Node, theirs.State.Members[theirs.Node].Address);
        return (await nodes.AskGossiperAsync<RefusalReport>(contact, query, timeout, cancellation).ConfigureAwait(false)).Reason;
    }

    // A node that dials the others may be in gossip although they cannot dial it.
    private async Task DemandReachAsync(ClusterDirectory ours, Member node)
    {
        var request = new ReachRequest(node.Id, node.Address, (int)Math.Min(ReachLimit.TotalMilliseconds, timeout.TotalMilliseconds / 2));
        var reports = await NodeQuestions.AskReachableAsync(ours, m => m.Id != node.Id,
            m => nodes.AskGossiperAsync<ReachReport>(m.Address, request, timeout, cancellation)).ConfigureAwait(false);
        var cut = reports.Keys.Where(member => reports[member] is { IsReached: false }).ToArray();
        if (cut.Length > 0)
        {
            throw new DynamoBadRequestException(
                $"node {node.Id} is unreachable at {node.Address} from {string.Join(", ", cut)}: check the network between them, and its address "
                + "(akka.remote.dot-netty.tcp.hostname, public-hostname, public-port)");
        }
    }
}
