using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;

namespace Dynamo.Http.Admin;

/// <summary>Asks the members of the cluster. Nodes that do not answer in time show as such.</summary>
internal sealed class ClusterReadings(NodeAccess node)
{
    /// <returns>The cluster, and the status of each present member in its order; null: it did not answer.</returns>
    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<(ClusterInfo Cluster, NodeStatus?[] Statuses)> StatusesAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await ClusterAsync(timeout, cancellation);
        var statuses = await node.Admin.Nodes.StatusesAsync(cluster.Directory, timeout, cancellation);
        return (cluster, [.. cluster.Present.Select(member => statuses[member.Id])]);
    }

    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<TransfersDocument> TransfersAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var ring = (await ClusterAsync(timeout, cancellation)).Ring;
        var nodes = await node.Admin.TransfersAsync(node.Self, timeout, cancellation);
        var transfers = nodes.SelectMany(n => (n.Receiving ?? []).Select(t => TransferDocument.Of(n.Node, "receive", t))
            .Concat((n.HandingOff ?? []).Select(t => TransferDocument.Of(n.Node, "hand-off", t))));
        var silent = nodes.Where(n => n.Receiving is null || n.HandingOff is null).Select(n => n.Node.Name);
        return new TransfersDocument(ring.Epoch, ring.IsSettled, ring.Moving, [.. transfers], [.. silent]);
    }

    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<HintsDocument> HintsAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await ClusterAsync(timeout, cancellation);
        var held = await Task.WhenAll(cluster.Present.Select(async m => (m.Id, Hints: await MaybeAsync(node.Admin.HintsAsync(m, timeout, cancellation)))));
        var nodes = held.Select(h => new HolderDocument(h.Id.Name, h.Hints is not null, (h.Hints ?? []).ToDictionary(c => c.Owner.Name, c => c.Hints)));
        return new HintsDocument(held.Sum(h => h.Hints?.Sum(c => c.Hints) ?? 0), [.. nodes]);
    }

    /// <returns>Of the nodes that answer.</returns>
    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<IReadOnlyList<ExchangeDocument>> ExchangesAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var members = (await ClusterAsync(timeout, cancellation)).Present.ToArray();
        var states = await Task.WhenAll(members.Select(m => MaybeAsync(node.Admin.ExchangeAsync(m, timeout, cancellation))));
        return [.. members.Zip(states).Where(m => m.Second is not null).Select(m => ExchangeDocument.Of(m.First, m.Second!))];
    }

    public Task<DatacenterInfo?> DatacenterAsync(TimeSpan timeout, CancellationToken cancellation) =>
        MaybeAsync(node.Admin.DatacenterAsync(node.Self, timeout, cancellation));

    public Task<IReadOnlyList<FeedInfo>?> FeedsAsync(TimeSpan timeout, CancellationToken cancellation) =>
        MaybeAsync(node.Admin.FeedsAsync(node.Self, timeout, cancellation));

    public Task<ClusterInfo> ClusterAsync(TimeSpan timeout, CancellationToken cancellation) => node.Admin.ClusterAsync(node.Self, timeout, cancellation);

    private static async Task<T?> MaybeAsync<T>(Task<T> answer)
        where T : class
    {
        try
        {
            return await answer;
        }
        catch (DynamoUnavailableException)
        {
            return null;
        }
    }
}
