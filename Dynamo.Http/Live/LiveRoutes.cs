using Dynamo.Http.Documents;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Live;

/// <summary>What the live page listens to.</summary>
/// <param name="stopping">Ends the streams when the node stops: it would wait for them.</param>
internal sealed class LiveRoutes(ClusterWatch watch, CancellationToken stopping)
{
    public IEnumerable<Route> All =>
    [
        new("GET", "/admin/events", "watchCluster", "admin", "The status, transfers and hints of the cluster, once a second", EventsAsync)
        {
            ServesWaitingNode = true,
            Description = "Server-sent events, each combining /admin/status, /admin/transfers and /admin/hints. Slow readers skip events.",
            Answers = [new(200, "One event per second, until either side disconnects.", typeof(LiveDocument), MediaTypes.Events)],
        },
    ];

    private async Task EventsAsync(HttpContext http)
    {
        _ = new QueryText(http.Request);
        MediaTypes.BeginStream(http.Response, MediaTypes.Events);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await foreach (var lines in watch.WatchAsync(ended.Token)) await http.Response.Body.WriteAsync(lines, ended.Token);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The reader has gone, or the node stops.
        }
    }
}
