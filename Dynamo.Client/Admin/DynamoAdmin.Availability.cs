using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>
    /// Says why a node must not stop now: a bucket would lose a quorum that it has, or a store in memory would lose data.
    /// A leaving node must finish its handoff first. The response reserves nothing: see <see cref="TakeStopLeaseAsync"/>.
    /// </summary>
    /// <param name="contact">The node to ask for the members.</param>
    /// <param name="node">The node that is to stop.</param>
    /// <param name="timeout">How long to wait for each node. A node that takes longer counts as down.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>One line for each obstacle, such as "n2 is refilling"; empty: the node may stop.</returns>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time, or has no ring.</exception>
    public async Task<IReadOnlyList<string>> StopObstaclesAsync(
        NodeAddress contact, NodeId node, TimeSpan timeout, CancellationToken cancellation = default) =>
        (await CheckStopAsync(contact, node, timeout, cancellation).ConfigureAwait(false)).Obstacles;

    /// <summary>
    /// Like <see cref="StopObstaclesAsync"/>, and if the node may stop, takes a lease from a majority of the ring. No other
    /// node may stop until this one has restarted or the lease has expired.
    /// </summary>
    /// <param name="contact">The node to ask for the members.</param>
    /// <param name="node">The node that is to stop.</param>
    /// <param name="duration">From 1 ms to an hour. It must cover the time until the node has stopped.</param>
    /// <param name="timeout">How long to wait for each node. A node that takes longer counts as down.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time, or has no ring.</exception>
    public async Task<StopPermission> TakeStopLeaseAsync(
        NodeAddress contact, NodeId node, TimeSpan duration, TimeSpan timeout, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, StopLease.MaxDuration);
        var (obstacles, vote) = await CheckStopAsync(contact, node, timeout, cancellation).ConfigureAwait(false);
        if (obstacles.Length > 0 || vote is null) return new(obstacles, isLeased: false);
        obstacles = await vote.TakeAsync(duration, async () =>
            (await CheckStopAsync(contact, node, timeout, cancellation).ConfigureAwait(false)).Obstacles).ConfigureAwait(false);
        return new(obstacles, isLeased: obstacles.Length == 0);
    }

    /// <summary>Like <see cref="StopObstaclesAsync"/>, for all members of a zone at once.</summary>
    /// <param name="contact">The node to ask for the members.</param>
    /// <param name="zone">The zone that is to stop.</param>
    /// <param name="timeout">How long to wait for each node. A node that takes longer counts as down.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">No member is in the zone.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time, or has no ring.</exception>
    public async Task<IReadOnlyList<string>> ZoneStopObstaclesAsync(
        NodeAddress contact, string zone, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var directory = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var zones = directory.State.Present.Where(member => member.Zone.Length > 0).ToLookup(m => m.Zone, m => m.Id);
        if (zones.Contains(zone))
            return (await CheckStopAsync(directory, [.. zones[zone]], timeout, cancellation).ConfigureAwait(false)).Obstacles;
        throw new DynamoBadRequestException($"no member is in the zone '{zone}': "
            + (zones.Count == 0 ? "none has a zone" : $"the zones are {string.Join(", ", zones.Select(z => z.Key))}"));
    }

    /// <returns>No vote if the node needs no lease, or the cluster grants none.</returns>
    private async Task<(string[] Obstacles, StopLeaseVote? Vote)> CheckStopAsync(
        NodeAddress contact, NodeId node, TimeSpan timeout, CancellationToken cancellation)
    {
        var directory = await _nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        if (!Completeness.IsFormed(directory.State))
        {
            // A node that waits for a cluster is in no quorum.
            if (directory.Node == node) return ([], null);
            directory = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        }
        if (directory.State.IsGone(node))
        {
            var isKnown = directory.Node != node
                || await PeerKnowsOfLeaveAsync(directory, timeout, cancellation).ConfigureAwait(false);
            return (isKnown ? [] : [$"no other member knows yet that {node} has left"], null);
        }
        return await CheckStopAsync(directory, [node], timeout, cancellation).ConfigureAwait(false);
    }

    /// <returns>The vote is for the first node.</returns>
    private async Task<(string[] Obstacles, StopLeaseVote Vote)> CheckStopAsync(
        ClusterDirectory directory, NodeId[] nodes, TimeSpan timeout, CancellationToken cancellation)
    {
        directory = await _nodes.WithMovesAsync(directory, timeout, cancellation).ConfigureAwait(false);
        var statuses = await _nodes.StatusesAsync(directory, timeout, cancellation).ConfigureAwait(false);
        var running = statuses.Received.ToDictionary(status => status.Node);
        var vote = new StopLeaseVote(_nodes, directory.State, [.. running.Keys], nodes[0], timeout, cancellation);
        var rivals = await vote.RivalsAsync().ConfigureAwait(false);
        var own = nodes.ToDictionary(node => node, node => running.Remove(node, out var status) ? status : null);
        var health = await Task.WhenAll(running.Values.Select(HealthAsync)).ConfigureAwait(false);
        var rule = new StopRule(directory.State, directory.Defaults, running.Keys.Zip(health).ToDictionary());
        // A node that does not respond may only be slow, so it is judged like a running one.
        var isVolatile = own.Values.Concat(running.Values).FirstOrDefault(status => status is not null)?.Engine == "memory";
        return ([.. rule.Obstacles(own.ToDictionary(n => n.Key, n => n.Value?.HintsHeld ?? 0), isVolatile), .. rivals], vote);

        async Task<ReplicaHealth> HealthAsync(NodeStatus status)
        {
            if (status.RingEpoch == 0) return ReplicaHealth.Absent("does not serve yet");
            if (status.IsDraining) return ReplicaHealth.Absent("is drained");
            if (running.Values.FirstOrDefault(peer => peer.Unreachable.Contains(status.Node)) is { } doubter)
                return ReplicaHealth.Absent($"is unreachable from {doubter.Node}");
            if (await GapsAsync(directory.State, status, timeout, cancellation).ConfigureAwait(false) is not { } gaps)
                return ReplicaHealth.Absent("is down");
            return new ReplicaHealth(null, status.StoreFailure.Length > 0, gaps)
            {
                HasHungDisk = status.Conditions.HasFlag(NodeConditions.HasHungDisk),
            };
        }
    }

    // Only the leaver can report that it has left. If it stopped first, it would stay a member that is leaving and down.
    private async Task<bool> PeerKnowsOfLeaveAsync(ClusterDirectory leaver, TimeSpan timeout, CancellationToken cancellation)
    {
        var peers = await _nodes.AskAllAsync(leaver, peer => _nodes.DirectoryAsync(peer.Address, timeout, cancellation), cancellation)
            .ConfigureAwait(false);
        return peers.Received.Any(peer => peer.State.IsGone(leaver.Node));
    }

    /// <summary>
    /// Sets whether gets and listings of a bucket that miss their quorum are served from the replicas that respond, and
    /// waits until every reachable node knows. See <see cref="RequestSettings.AllowStale"/>.
    /// </summary>
    /// <param name="contact">The node to send the change to.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="isAllowed">False, the default: such reads fail.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The members that did not confirm the change. They learn it by gossip.</returns>
    /// <exception cref="DynamoBadRequestException">The name is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> SetStaleReadsAsync(
        NodeAddress contact, string bucket, bool isAllowed, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var patch = new BucketPatch(bucket).With(BucketOption.AllowStale, isAllowed ? 1 : 0);
        return (await PatchBucketAsync(contact, patch, timeout, cancellation: cancellation).ConfigureAwait(false)).Unreached;
    }

    private async Task<StoreGaps?> GapsAsync(ClusterState state, NodeStatus status, TimeSpan timeout, CancellationToken cancellation)
    {
        var report = await NodeQuestions.MaybeAsync(() => _nodes.AskAsync<GapsReport>(
            state.Members[status.Node], NodePaths.Refill, GapsRequest.Instance, timeout, cancellation)).ConfigureAwait(false);
        return report?.Gaps;
    }
}
