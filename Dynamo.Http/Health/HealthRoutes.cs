using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Health;

/// <summary>For a supervisor (live) and a load balancer (ready).</summary>
internal sealed class HealthRoutes(NodeAccess node, string name, bool expectsPeers)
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
            Description = "The node responds within a second, has a ring, is not drained or being seeded, and its store accepts writes.",
            HasHead = true,
            Answers = [new(200, "The process serves HTTP.", typeof(HealthDocument), MediaTypes.Json), Failures.Problem(503, "Not ready; the problem gives the reason.")],
        },
    ];

    /// <returns>Why the node takes no requests; null: it does.</returns>
    private string? WhyNot(string node, NodeStatus? status) => status switch
    {
        null => $"node {node} did not answer within {Limit.TotalSeconds:0}s",
        { RingEpoch: 0 } => $"node {node} has no ring yet, or is confirming its membership",
        { IsDraining: true } => $"node {node} is drained",
        { StoreFailure: { Length: > 0 } why } => $"the store of node {node} rejects writes: {why}",
        { Members: <= 1 } when expectsPeers => $"node {node} has met no other node yet",
        _ => null,
    };

    private async Task<string?> WhyNoReadsAsync(CancellationToken aborted)
    {
        try
        {
            return await node.Admin.Nodes.IsSeedingAsync(node.Self, Limit, aborted)
                ? $"node {name} refuses reads until its data centre is seeded" : null;
        }
        catch (DynamoUnavailableException)
        {
            return WhyNot(name, null);
        }
    }

    private Task LiveAsync(HttpContext http) => Answer.JsonAsync(http, new HealthDocument("live", name), HttpJson.Plain.HealthDocument);

    private async Task ReadyAsync(HttpContext http)
    {
        var status = await node.Admin.TryStatusAsync(node.Self, Limit, http.RequestAborted);
        if ((WhyNot(name, status) ?? await WhyNoReadsAsync(http.RequestAborted)) is { } reason)
            throw new ProblemException(503, reason);
        await Answer.JsonAsync(http, new HealthDocument("ready", name), HttpJson.Plain.HealthDocument);
    }
}
