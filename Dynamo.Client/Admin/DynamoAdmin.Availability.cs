using Dynamo.Core.Buckets.State;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Wire = Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>
    /// Says why a node must not stop now: a bucket would lose a quorum that it has, or a store in memory would lose data.
    /// Ask before each step of a rolling restart. The response reserves nothing, so stop one node at a time.
    /// </summary>
    /// <param name="contact">The node to ask for the members.</param>
    /// <param name="node">The node that is to stop.</param>
    /// <param name="timeout">How long to wait for each node. A node that takes longer counts as down.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>One line for each obstacle, such as "n2 is refilling"; empty: the node may stop.</returns>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time, or has no ring.</exception>
    public async Task<IReadOnlyList<string>> StopObstaclesAsync(
        NodeAddress contact, NodeId node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var directory = await _nodes.RingDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var (members, statuses) = await _nodes.StatusesAsync(directory, timeout, cancellation).ConfigureAwait(false);
        var running = members.Zip(statuses).Where(member => member.Second is not null).ToDictionary(m => m.First.Id, m => m.Second!);
        running.Remove(node, out var own);
        var health = await Task.WhenAll(running.Values.Select(HealthAsync)).ConfigureAwait(false);
        var rule = new StopRule(directory.State, directory.Defaults, running.Keys.Zip(health).ToDictionary());
        // A node that does not respond may only be slow, so it is judged like a running one.
        var isVolatile = (own ?? running.Values.FirstOrDefault())?.Engine == "memory";
        return [.. rule.Obstacles(node, isVolatile, own?.HintsHeld ?? 0)];

        async Task<ReplicaHealth> HealthAsync(Wire.NodeStatus status)
        {
            if (status.RingEpoch == 0) return ReplicaHealth.Absent("does not serve yet");
            if (status.IsDraining) return ReplicaHealth.Absent("is drained");
            if (running.Values.FirstOrDefault(peer => peer.Unreachable.Contains(status.Node)) is { } doubter)
                return ReplicaHealth.Absent($"is unreachable from {doubter.Node}");
            return await GapsAsync(directory.State, status, timeout, cancellation).ConfigureAwait(false) is { } gaps
                ? new ReplicaHealth(null, status.StoreFailure.Length > 0, gaps) : ReplicaHealth.Absent("is down");
        }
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
    /// <exception cref="DynamoBadRequestException">The name is invalid, or the feature level is below 0.7.0.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> SetStaleReadsAsync(
        NodeAddress contact, string bucket, bool isAllowed, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var patch = new BucketPatch(bucket) { AllowsStale = isAllowed };
        return (await PatchBucketAsync(contact, patch, timeout, cancellation: cancellation).ConfigureAwait(false)).Unreached;
    }

    private async Task<StoreGaps?> GapsAsync(ClusterState state, Wire.NodeStatus status, TimeSpan timeout, CancellationToken cancellation)
    {
        if (state.Level < FeatureLevel.V070)
            return status.Warnings.Any(w => w.StartsWith("refilling ", StringComparison.Ordinal)) ? StoreGaps.OfNewStore : StoreGaps.None;
        var report = await NodeQuestions.MaybeAsync(() => _nodes.AskAsync<GapsReport>(
            state.Members[status.Node], NodePaths.Refill, GapsRequest.Instance, timeout, cancellation)).ConfigureAwait(false);
        return report?.Gaps;
    }
}
