using System.Globalization;
using Dynamo.Client;
using Dynamo.Client.Documents;
using Dynamo.Core.Identity;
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
            readings.StatusAsync(limit, CancellationToken.None), readings.TransfersAsync(limit, CancellationToken.None),
            readings.HintsAsync(limit, CancellationToken.None), readings.ExchangesAsync(limit, CancellationToken.None));
        await Task.WhenAll(members, transfers, hints, exchanges);
        var status = await members;
        var quorum = status.Cluster.Directory.Defaults.Quorum;
        var id = ClusterId.Of(status.Cluster.Directory.State)?.ToString(CultureInfo.InvariantCulture);
        return new LiveDocument(
            status.Cluster.Node.Name, StatusDocument.Of(status), _traffic.Next(status.Statuses.Received),
            await transfers, await hints, await exchanges, new(quorum.N, quorum.R, quorum.W), id);
    }
}
