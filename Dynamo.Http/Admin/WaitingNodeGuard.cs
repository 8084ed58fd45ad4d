using Dynamo.Http.Answers;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;

namespace Dynamo.Http.Admin;

/// <summary>Refuses admin routes on a node that waits for a cluster. They would describe an empty one.</summary>
internal static class WaitingNodeGuard
{
    private static readonly RouteAnswer Refusal = Failures.Problem(503, "The node waits for a cluster.");

    /// <summary>Leaves the routes of keys alone, which the client refuses.</summary>
    public static Route Guarded(Route route, NodeAccess node)
    {
        if (route.Group != "admin" || route.ServesWaitingNode) return route;
        return route with
        {
            Answers = route.Answers.Any(answer => answer.Status == Refusal.Status) ? route.Answers : route.Answers.Add(Refusal),
            Handler = async http =>
            {
                if (node.Client.Ring.IsNone) await node.Admin.Nodes.FormedDirectoryAsync(node.Self, node.Timeout, http.RequestAborted);
                await route.Handler(http);
            },
        };
    }
}
