using Dynamo.Client.Documents;
using Dynamo.Core.Measurement;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Admin;

/// <summary>Shows the cluster as this node and the others see it.</summary>
internal sealed class AdminReads(NodeAccess node, ClusterReadings readings)
{
    private static readonly string[] Parameters = ["timeout"];

    private static readonly RouteParameter Rows = new(
        "limit", ParameterPlace.Query, typeof(int),
        $"Rows per list, 1 to {TopLists.MaxRows}. Default {TopDocument.DefaultRows}.");

    public IEnumerable<Route> All =>
    [
        Of("/admin/status", "getStatus",
            "Every member: state, share, keys, hints, background work, warnings; links, recovery points and feeds",
            typeof(StatusDocument), StatusAsync) with { ServesWaitingNode = true },
        Of("/admin/ring", "getRing", "The current and future owners of each partition", typeof(RingDocument), RingAsync),
        Of("/admin/transfers", "getTransfers", "Partitions in transfer, and what each waits for", typeof(TransfersDocument), TransfersAsync),
        Of("/admin/hints", "getHints", "Pending hints by holder and owner", typeof(HintsDocument), HintsAsync),
        Of("/admin/top", "getTop", "The busiest and largest keys of the last minute", typeof(TopDocument), TopAsync)
            with { Parameters = [Rows, .. RequestOptions.Timeout] },
        Of("/admin/explain/{bucket}/{key}", "explainKey", "A key's replicas, and what a get would return", typeof(ExplanationDocument), ExplainAsync)
            with { Parameters = [.. Names.KeyOrItem, .. RequestOptions.Timeout] },
    ];

    public static Route Of(string pattern, string name, string summary, Type type, RequestDelegate handler) => new(
        "GET", pattern, name, "admin", summary, handler)
    {
        Parameters = RequestOptions.Timeout,
        Answers = [new(200, "Success.", type, MediaTypes.Json), Failures.Problem(400, "Invalid name or parameter."), Failures.Problem(504, "The node timed out.")],
    };

    private async Task StatusAsync(HttpContext http)
    {
        var status = StatusDocument.Of(await readings.StatusWithNotesAsync(TimeoutOf(http), http.RequestAborted));
        await Answer.JsonAsync(http, status, HttpJson.Plain.StatusDocument);
    }

    private async Task RingAsync(HttpContext http)
    {
        var cluster = await readings.ClusterAsync(TimeoutOf(http), http.RequestAborted);
        var (ring, risks) = (cluster.Ring, cluster.Risks.Select(r => r.Partition).ToHashSet());
        var document = RingDocument.Of(ring, Enumerable.Range(0, ring.PartitionCount), risks.Contains);
        await Answer.JsonAsync(http, document, HttpJson.Plain.RingDocument);
    }

    private async Task TransfersAsync(HttpContext http) =>
        await Answer.JsonAsync(http, await readings.TransfersAsync(TimeoutOf(http), http.RequestAborted), HttpJson.Plain.TransfersDocument);

    private async Task HintsAsync(HttpContext http) =>
        await Answer.JsonAsync(http, await readings.HintsAsync(TimeoutOf(http), http.RequestAborted), HttpJson.Plain.HintsDocument);

    private async Task TopAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, [.. Parameters, Rows.Name]);
        var rows = query.Number(Rows.Name, 1, TopLists.MaxRows) ?? TopDocument.DefaultRows;
        var timeout = RequestOptions.TimeoutOf(query) ?? node.Timeout;
        var cluster = await readings.ClusterAsync(timeout, http.RequestAborted);
        var top = await TopDocument.ReadAsync(node.Admin, cluster, rows, timeout, http.RequestAborted);
        await Answer.JsonAsync(http, top, HttpJson.Plain.TopDocument);
    }

    private async Task ExplainAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, [.. Parameters, .. RequestOptions.NamesOf(Names.Item)]);
        var (key, timeout) = (PathNames.KeyOf(http, query), RequestOptions.TimeoutOf(query) ?? node.Timeout);
        await Answer.JsonAsync(http, ExplanationDocument.Of(await node.Admin.ExplainAsync(node.Self, key, timeout, http.RequestAborted)), HttpJson.Plain.ExplanationDocument);
    }

    private TimeSpan TimeoutOf(HttpContext http) => RequestOptions.TimeoutOf(new QueryText(http.Request, Parameters)) ?? node.Timeout;
}
