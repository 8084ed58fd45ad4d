using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Http.Admin;
using Dynamo.Http.Documents;

namespace Dynamo.Http.Live;

/// <summary>Looks at the whole cluster, again and again. What has no answer within the limit shows as silent.</summary>
internal sealed class Looks(ClusterReadings readings, TimeSpan limit)
{
    private readonly Traffic _traffic = new();

    /// <exception cref="DynamoUnavailableException">This node itself did not answer in time.</exception>
    public async Task<LiveDocument> NextAsync()
    {
        var (members, transfers, hints, exchanges) = (
            readings.StatusesAsync(limit, CancellationToken.None), readings.TransfersAsync(limit, CancellationToken.None),
            readings.HintsAsync(limit, CancellationToken.None), readings.ExchangesAsync(limit, CancellationToken.None));
        var here = readings.DatacenterAsync(limit, CancellationToken.None);
        var feeds = readings.FeedsAsync(limit, CancellationToken.None);
        await Task.WhenAll(here, feeds, members, transfers, hints, exchanges);
        var (cluster, statuses) = await members;
        return new LiveDocument(
            cluster.Node.Name, StatusDocument.Of(cluster, statuses, await here, await feeds),
            _traffic.Next(statuses.OfType<NodeStatus>()), await transfers, await hints, await exchanges);
    }
}
