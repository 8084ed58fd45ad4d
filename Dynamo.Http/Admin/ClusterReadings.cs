using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Client.Indexes;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;

namespace Dynamo.Http.Admin;

/// <summary>Asks the members of the cluster. Nodes that do not answer in time show as such.</summary>
internal sealed class ClusterReadings(NodeAccess node)
{
    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<ClusterStatus> StatusAsync(TimeSpan timeout, CancellationToken cancellation) =>
        await ClusterStatus.ReadAsync(node.Admin, node.Self, await ClusterAsync(timeout, cancellation), timeout, cancellation);

    /// <summary>With the notes on indexes. Those cost requests, which the live page would show as the cluster's traffic.</summary>
    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<ClusterStatus> StatusWithNotesAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await ClusterAsync(timeout, cancellation);
        var notes = IndexNotes.ReadAsync(node.Client, cluster.Directory, bucket: null, timeout, cancellation);
        var status = await ClusterStatus.ReadAsync(node.Admin, node.Self, cluster, timeout, cancellation);
        return status with { IndexNotes = await notes };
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
    public async Task<HintsDocument> HintsAsync(TimeSpan timeout, CancellationToken cancellation) =>
        await HintsDocument.ReadAsync(node.Admin, await ClusterAsync(timeout, cancellation), timeout, cancellation);

    /// <returns>Of the nodes that answer.</returns>
    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<IReadOnlyList<ExchangeDocument>> ExchangesAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var exchanges = await node.Admin.Nodes.AskAllAsync(
            (await ClusterAsync(timeout, cancellation)).Directory,
            async member => ExchangeDocument.Of(member, await node.Admin.ExchangeAsync(member, timeout, cancellation)), cancellation);
        return [.. exchanges.Received];
    }

    public Task<ClusterInfo> ClusterAsync(TimeSpan timeout, CancellationToken cancellation) => node.Admin.ClusterAsync(node.Self, timeout, cancellation);
}
