using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>The members' responses, in the order in which the members were given. Null stands for no response.</summary>
internal sealed class MemberResponses<T> : OrderedDictionary<NodeId, T?>
    where T : class
{
    public IEnumerable<T> Received => Values.OfType<T>();

    /// <summary>The members that were not asked, or did not respond.</summary>
    public NodeId[] Skipped => [.. Keys.Where(node => this[node] is null)];
}

/// <summary>Sends a request to many members at once. A member that is known to be down never costs a timeout.</summary>
internal static class AskMembers
{
    /// <param name="ask">Returns null if the member did not respond. An exception fails the whole call.</param>
    /// <param name="grace">
    /// If given, members that are down are asked too, and get this pause after the others have responded. Only for
    /// reads: a skipped member may still receive the request.
    /// </param>
    public static async Task<MemberResponses<T>> AllAsync<T>(
        IEnumerable<NodeId> members, Func<NodeId, bool> isDown, Func<NodeId, Task<T?>> ask, Func<Task>? grace = null)
        where T : class
    {
        var asks = members.Distinct()
            .Select(node => (Node: node, Task: grace is null && isDown(node) ? Task.FromResult<T?>(null) : ask(node))).ToArray();
        await Task.WhenAll(asks.Where(a => grace is null || !isDown(a.Node)).Select(a => a.Task)).ConfigureAwait(false);
        if (grace is not null && !asks.All(a => a.Task.IsCompleted))
            await Task.WhenAny(Task.WhenAll(asks.Select(a => a.Task)), grace()).Unwrap().ConfigureAwait(false);
        var responses = new MemberResponses<T>();
        foreach (var (node, task) in asks) responses[node] = task.IsCompleted ? await task.ConfigureAwait(false) : null;
        return responses;
    }
}
