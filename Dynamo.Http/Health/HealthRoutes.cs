using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Health;

/// <summary>For a supervisor (live), a load balancer (ready) and a rolling restart (can-stop).</summary>
internal sealed class HealthRoutes(NodeAccess node, string name)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    public IEnumerable<Route> All =>
    [
        new("GET", "/health/live", "getLive", "health", "Liveness check", LiveAsync)
        {
            HasHead = true,
            Answers = [new(200, "The process serves HTTP.", typeof(HealthDocument), MediaTypes.Json)],
        },
        new("GET", "/health/ready", "getReady", "health", "Readiness check", ReadyAsync)
        {
            Description = "The node responds within a second, has a ring, and is neither drained nor rejected by most of its ring. "
                + "Its data centre is neither being seeded nor given up. "
                + "A node whose store refuses writes is ready only while no other node takes them.",
            HasHead = true,
            Answers = [new(200, "The process serves HTTP.", typeof(HealthDocument), MediaTypes.Json), Failures.Problem(503, "Not ready; the problem gives the reason.")],
        },
        new("GET", "/health/can-stop", "getCanStop", "health", "Whether the node may stop now", CanStopAsync)
        {
            Description = "The other nodes are up and complete enough to keep every bucket's quorums and data without this node.",
            HasHead = true,
            Answers =
            [
                new(200, "The node may stop.", typeof(HealthDocument), MediaTypes.Json),
                Failures.Problem(503, "The node must not stop yet; the problem gives the reasons."),
            ],
        },
    ];

    /// <returns>Why the node takes no requests; null: it does.</returns>
    private string? WhyNot(string node, NodeStatus? status) => status switch
    {
        null => $"node {node} did not answer within {Limit.TotalSeconds:0}s",
        _ when Readiness.WhyNot(status) is { } why => $"node {node} {why}",
        _ => null,
    };

    private async Task<string?> WhyElsewhereAsync(NodeStatus status, CancellationToken aborted)
    {
        try
        {
            // A full node still serves reads and deletes, so a load balancer must keep it if it has no better one.
            if (status.StoreFailure.Length > 0 && await HasWritablePeerAsync(aborted))
                return $"the store of node {name} rejects writes: {status.StoreFailure}";
            return await node.Admin.Nodes.WhyUnreadyAsync(node.Self, Limit, aborted) is { } why ? $"node {name} {why}"
                : null;
        }
        catch (DynamoUnavailableException)
        {
            return WhyNot(name, null);
        }
    }

    private async Task<bool> HasWritablePeerAsync(CancellationToken aborted)
    {
        var cluster = await node.Admin.ClusterAsync(node.Self, Limit, aborted);
        var statuses = await NodeQuestions.AskReachableAsync(
            cluster.Directory, peer => peer.Status == MemberStatus.Up,
            peer => node.Admin.Nodes.StatusOfAsync(MemberInfo.Of(peer), Limit, aborted));
        return statuses.Received.Any(status => status is { StoreFailure: "" } && WhyNot(name, status) is null);
    }

    private async Task CanStopAsync(HttpContext http)
    {
        if (await node.Admin.StopObstaclesAsync(node.Self, new NodeId(name), Limit, http.RequestAborted) is [_, ..] obstacles)
            throw new ProblemException(503, $"node {name} must not stop yet: {string.Join("; ", obstacles)}");
        await Answer.JsonAsync(http, new HealthDocument("can-stop", name), HttpJson.Plain.HealthDocument);
    }

    private Task LiveAsync(HttpContext http) => Answer.JsonAsync(http, new HealthDocument("live", name), HttpJson.Plain.HealthDocument);

    private async Task ReadyAsync(HttpContext http)
    {
        var status = await node.Admin.TryStatusAsync(node.Self, Limit, http.RequestAborted);
        if ((WhyNot(name, status) ?? await WhyElsewhereAsync(status!, http.RequestAborted)) is { } reason)
            throw new ProblemException(503, reason);
        await Answer.JsonAsync(http, new HealthDocument("ready", name), HttpJson.Plain.HealthDocument);
    }
}
