using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>Stages a doubling of the partition count, which moves no record; <see cref="CommitAsync"/> carries it out.</summary>
    /// <exception cref="DynamoBadRequestException">The ring is changing, has the most partitions possible, or is linked.</exception>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task SplitAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var before = await _nodes.FormedDirectoryAsync(node, timeout, cancellation).ConfigureAwait(false);
        await _nodes.AskGossiperAsync<ChangeAccepted>(node, StageSplit.Instance, timeout, cancellation).ConfigureAwait(false);
        await UntilSavedAsync(before, SavedChange.OfSplit(before.State), timeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Commits a plan although members are down. It then starts by itself once each of them has been back, and changes
    /// nothing until then. <see cref="ClearAsync"/> cancels it, and so does a staged removal or replacement.
    /// </summary>
    /// <param name="contact">A member of the ring.</param>
    /// <param name="plan">From <see cref="PlanAsync"/>.</param>
    /// <param name="timeout">How long to wait for each answer.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The members that the plan waits for. Empty: it was committed at once, as by <see cref="SubmitAsync"/>.</returns>
    /// <exception cref="DynamoBadRequestException">As for <see cref="CommitAsync"/>.</exception>
    /// <exception cref="DynamoUnavailableException">The node did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> CommitWhenPossibleAsync(
        NodeAddress contact, PlanReport plan, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var cluster = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var accepted = await _nodes.AskGossiperAsync<ChangeAccepted>(
            contact, new CommitWhenPossible(new(plan.BaseEpoch, plan.Plan.Id)), timeout, cancellation).ConfigureAwait(false);
        await UntilSavedAsync(cluster, SavedChange.OfWaitingPlan(cluster.State), timeout, cancellation).ConfigureAwait(false);
        if (accepted.Epoch == plan.Epoch) return [];
        // The order must not depend on the contact alone.
        foreach (var member in cluster.State.Present.Where(m => m.Id != cluster.Node && !cluster.Unreachable.Contains(m.Id)).Take(3))
            _nodes.Introduce(contact, member.Address);
        NodeId[] voters = [.. RingPlan.Voters(cluster.State, plan.Plan.Removed)];
        return voters.Intersect([.. cluster.Unreachable, .. cluster.State.UnmetOwners]).ToArray() is [_, ..] down ? down : voters;
    }

    /// <summary>Stages the join or the departure of several nodes. If any of them cannot be staged, none is.</summary>
    internal async Task StageAllAsync(
        NodeAddress contact, IReadOnlyList<NodeId> nodes, ChangeKind kind, CommandSteps steps, TimeSpan timeout,
        CancellationToken cancellation = default)
    {
        var before = await DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var state = before.State;
        try
        {
            foreach (var node in nodes) state = Staging.Stage(state, node, kind, by: null);
        }
        catch (PlanException e)
        {
            throw new DynamoBadRequestException(e.Message);
        }
        foreach (var node in nodes)
        {
            await _nodes.AskGossiperAsync<ChangeAccepted>(contact, new StageChange(node, kind, null), timeout, cancellation)
                .ConfigureAwait(false);
            steps.Done($"the staged {RingChangeWords.Of((RingChange)kind)} of {node}");
        }
        await UntilSavedAsync(before, SavedChange.OfStaging(before.State, nodes), timeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>The guard of a forced removal.</summary>
    /// <returns>Null: neither the contact nor this program reaches the node.</returns>
    internal async Task<string?> WhyNotForceRemoveAsync(
        ClusterInfo cluster, MemberInfo node, TimeSpan timeout, CancellationToken cancellation)
    {
        var isAlive = !cluster.Unreachable.Contains(node.Id)
            || await this.StatusOfAsync(node, timeout, cancellation).ConfigureAwait(false) is not null;
        return !isAlive ? null : node.Status == MemberState.Joining ? $"node {node.Id} is alive and waits to join"
            : $"node {node.Id} is alive: 'dynamo admin leave {node.Id}' loses no data";
    }
}
