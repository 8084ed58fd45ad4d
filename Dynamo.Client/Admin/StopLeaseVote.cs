using Akka.Util;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>The outcome of <see cref="DynamoAdmin.TakeStopLeaseAsync"/>.</summary>
public sealed class StopPermission
{
    internal StopPermission(IReadOnlyList<string> obstacles, bool isLeased) => (Obstacles, IsLeased) = (obstacles, isLeased);

    /// <summary>One line for each obstacle; empty: the node may stop.</summary>
    public IReadOnlyList<string> Obstacles { get; }

    /// <summary>False if there are obstacles, or the node is no longer a member.</summary>
    public bool IsLeased { get; }
}

/// <summary>One attempt to get a node's stop lease from the running members (docs/decisions/membership.md).</summary>
internal sealed class StopLeaseVote(
    NodeQuestions nodes, ClusterState state, IReadOnlyList<NodeId> running, NodeId node, TimeSpan timeout,
    CancellationToken cancellation)
{
    // The tentative lease must cover the vote, the check and the confirmation, even if members time out in each.
    private const int TentativeTimeouts = 8;
    private readonly QuorumGroup[] _quorum = StopLease.Quorum(state);
    private readonly List<StopLease> _ended = [];

    private NodeId[] Voters => [.. _quorum.SelectMany(group => group.Nodes).Intersect(running).Order()];

    /// <summary>How long the lease lasts before its confirmation. An endless timeout still gives it an end.</summary>
    public static TimeSpan TentativeDurationFor(TimeSpan timeout) =>
        TentativeTimeouts * (timeout < DynamoClient.LongestTimeout ? timeout : DynamoClient.LongestTimeout);

    /// <summary>An obstacle for each other node that holds a lease. Changes nothing.</summary>
    public async Task<string[]> RivalsAsync()
    {
        var responses = await AskAllAsync(Voters, null).ConfigureAwait(false);
        var grants = responses.Values.SelectMany(response => response.Grants).Where(grant => grant.Node != node).ToArray();
        var holders = await AskAllAsync([.. running.Intersect(grants.Select(g => g.Node))], null).ConfigureAwait(false);
        _ended.AddRange(grants.Where(grant => state.IsGone(grant.Node)
            || (holders.TryGetValue(grant.Node, out var holder) && grant.IsEndedBy(holder.Run, holder.UptimeMs))));
        return Rivals(grants.Where(grant => !_ended.Exists(grant.IsSameAttempt)));
    }

    /// <summary>Follows <see cref="RivalsAsync"/>, and replaces the leases that it found to have ended.</summary>
    /// <remarks>The check for obstacles runs under the lease, so no other stop can outdate its result.</remarks>
    /// <returns>The obstacles; empty: a majority has saved the lease.</returns>
    public async Task<string[]> TakeAsync(TimeSpan duration, Func<Task<string[]>> check)
    {
        // Messages to a member stay in order, so the vote need not wait for these releases.
        foreach (var ended in _ended.DistinctBy(grant => (grant.Node, grant.Attempt))) _ = ReleaseAsync(ended);
        var own = running.Contains(node) ? await AskAsync(node, null).ConfigureAwait(false) : null;
        var (began, tentative) = (nodes.Now, TentativeDurationFor(timeout));
        var lease = new StopLease(node, ThreadLocalRandom.Current.NextInt64(), own?.Run ?? 0, (long)tentative.TotalMilliseconds);
        var isTaken = false;
        try
        {
            if (await VoteAsync(lease).ConfigureAwait(false) is [_, ..] refusals) return refusals;
            if (await check().ConfigureAwait(false) is [_, ..] obstacles) return obstacles;
            lease = lease with { DurationMs = (long)duration.TotalMilliseconds };
            if (await CollectAsync(lease, Voters, []).ConfigureAwait(false) is [_, ..] lost) return lost;
            isTaken = nodes.Now - began < tentative;
            return isTaken ? [] : ["the members took too long to grant the stop lease"];
        }
        finally
        {
            if (!isTaken) await ReleaseAsync(lease).ConfigureAwait(false);
        }
    }

    // Competing callers meet at the first member that responds, and only its winner goes on. So votes do not split.
    private async Task<string[]> VoteAsync(StopLease lease)
    {
        var voters = new Queue<NodeId>(Voters);
        while (voters.TryDequeue(out var first))
        {
            if (await AskAsync(first, lease).ConfigureAwait(false) is not { } response) continue;
            NodeId[] rest = response.Grants.Any(lease.IsSameAttempt) ? [.. voters] : [];
            return await CollectAsync(lease, rest, new() { [first] = response }).ConfigureAwait(false);
        }
        return Count(lease, []);
    }

    // Ends at the majority, so that one slow disk delays no stop.
    private async Task<string[]> CollectAsync(StopLease lease, NodeId[] voters, Dictionary<NodeId, StopLeases> responses)
    {
        var pending = voters.Select(async voter => (voter, await AskAsync(voter, lease).ConfigureAwait(false))).ToList();
        while (pending.Count > 0 && Count(lease, responses).Length > 0)
        {
            var next = await Task.WhenAny(pending).ConfigureAwait(false);
            pending.Remove(next);
            if (await next.ConfigureAwait(false) is (var voter, { } response)) responses[voter] = response;
        }
        return Count(lease, responses);
    }

    private string[] Count(StopLease lease, Dictionary<NodeId, StopLeases> responses)
    {
        if (QuorumGroup.Shortfall(_quorum, HasGranted) is not var (needed, had)) return [];
        return Rivals(responses.Values.SelectMany(response => response.Grants)) is [_, ..] rivals ? rivals
            : [$"the stop lease needs {needed} members, and {had} granted it"];

        bool HasGranted(NodeId voter) => responses.TryGetValue(voter, out var response) && response.Grants.Any(lease.IsSameAttempt);
    }

    private string[] Rivals(IEnumerable<StopLease> grants) =>
    [
        .. from grant in grants
           where grant.Node != node
           group (grant.DurationMs - grant.AgeMs + 999) / 1000 by grant.Node into seconds
           orderby seconds.Key
           select $"{seconds.Key} holds the stop lease until it has restarted, for at most {seconds.Max()}s",
    ];

    private Task ReleaseAsync(StopLease lease) => AskAllAsync(Voters, lease with { DurationMs = 0 });

    private async Task<Dictionary<NodeId, StopLeases>> AskAllAsync(NodeId[] members, StopLease? lease)
    {
        var responses = await AskMembers.AllAsync(members, isDown: _ => false, member => AskAsync(member, lease)).ConfigureAwait(false);
        return responses.Where(m => m.Value is not null).ToDictionary(m => m.Key, m => m.Value!);
    }

    /// <returns>Null: the member did not respond, or its store failed.</returns>
    private async Task<StopLeases?> AskAsync(NodeId member, StopLease? lease) =>
        await NodeQuestions.MaybeAsync(() => nodes.AskAsync<IWireMessage>(
            state.Members[member], NodePaths.StopLeases, new StopLeaseRequest(lease), timeout, cancellation))
            .ConfigureAwait(false) as StopLeases;
}
