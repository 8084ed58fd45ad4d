using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Planning;

/// <summary>A change of the ring that cannot be staged or committed; the message says why and what to do.</summary>
internal sealed class PlanException(string message) : Exception(message);

/// <summary>
/// The effect of committing the staged changes. A pure function of the cluster's state and of which replaced nodes answer: equal inputs make the same
/// plan, so an operator commits by id exactly the plan that was shown.
/// </summary>
/// <param name="Removed">Nodes that hand nothing over: force-removed ones, and replaced ones that do not answer. Data that only they hold is lost.</param>
/// <param name="Moves">The partitions that nodes receive.</param>
/// <param name="Risks">Partitions that have fewer replicas or zones than they should under the new table.</param>
/// <param name="Lost">Partitions with no owner left: data that only the old owners held is gone, and the new owners begin empty.</param>
internal sealed record RingPlan(
    long BaseEpoch, ulong Id, HashRing Target, ImmutableArray<Claimant> Claimants, ImmutableArray<NodeId> Removed, ImmutableArray<PlaceMove> Moves,
    ImmutableArray<PartitionRisk> Risks, ImmutableArray<int> Lost)
{
    /// <summary>The table that serves each partition until it has moved; null: the current one.</summary>
    private HashRing? Source { get; init; }

    /// <summary>See <see cref="RingVersion.AsOfSmallRing"/>.</summary>
    private bool IsOfSmallRing { get; init; }

    /// <inheritdoc cref="Overtaking.NeedsFollowUp"/>
    internal bool NeedsFollowUp { get; private init; }

    /// <param name="fallback">Options of buckets that have none of their own. The ring has as many replicas as the largest N of any bucket.</param>
    /// <param name="isReachable">Whether the planning node believes a member reachable.</param>
    /// <exception cref="PlanException">There is no ring yet, no node would be left, or there is nothing to do.</exception>
    public static RingPlan Of(ClusterState state, BucketOptions fallback, Func<NodeId, bool> isReachable)
    {
        var ring = state.Ring;
        if (ring.To.IsNone) throw new PlanException("there is no ring yet");
        var staged = state.Staged.ToDictionary();
        if (staged.Count == 0 && !ring.IsSettled)
        {
            throw new PlanException(
                $"nothing is staged; the plan of epoch {ring.Epoch} is in progress: 'dynamo admin transfers --wait' waits for it");
        }
        var claimants = ClaimantsOf(state, staged);
        if (claimants.IsEmpty) throw new PlanException("no node would be left: the last one cannot leave");
        var replacements = staged.Where(s => s.Value is { Kind: ChangeKind.Replace, By: not null }).ToDictionary(s => s.Key, s => s.Value.By!.Value);
        var sizes = state.ReplicaCounts(fallback);
        var replicas = Math.Min(QuorumRules.MaxN, sizes[^1]);
        var serving = Splitting.Source(state);
        if (Splitting.IsStaged(state) && staged.Count == 0)
            return Split(ring.Serving, serving, claimants, replicas) with { NeedsFollowUp = Overtaking.NeedsFollowUp(state) };
        // With an N above the lists' length, primaries come from the walk, which would shift as other partitions move.
        ImmutableArray<ImmutableArray<NodeId>> primaries =
            [.. serving.Owners.Select((_, p) => serving.Primaries(p, replicas).ToImmutableArray())];
        ImmutableArray<NodeId> removed =
        [
            .. staged.Where(s => s.Value.Kind == ChangeKind.ForceRemove || (s.Value.Kind == ChangeKind.Replace && !isReachable(s.Key))).Select(s => s.Key).Order(),
        ];
        var overtakes = !ring.IsSettled && !removed.IsEmpty && !Splitting.IsStaged(state);
        var overtaking = overtakes ? new Overtaking(ring, sizes, claimants, IsLost) : null;
        var start = overtaking is null ? primaries : [.. primaries.Select((list, p) => overtaking.StartOf(p, list, replacements.ContainsKey))];
        var claimed = Claim.Assign(start, claimants, replicas, replacements);
        // Whether owners may move forward in their lists.
        var mayPromote = primaries.All(list => list.Length <= claimed[0].Length);
        if (mayPromote) claimed = ClaimPrefixes.Order(claimed, [.. claimants], sizes);
        var owners = overtaking is null ? claimed : [.. claimed.Select((list, p) => overtaking.Pin(p, list))];
        var target = new HashRing(ring.Epoch + 1, owners);
        if (staged.Count == 0 && target.HasOwnersOf(ring.Serving))
            throw new PlanException("nothing is staged, and the ring needs no rebalancing");
        ImmutableArray<ImmutableArray<NodeId>> complete = [.. primaries.Zip(owners, WithoutPromoted)];
        // With fewer than N nodes, no new owner replaces a departing one, whose writes may have one other copy or none.
        var consolidates = target.Nodes.Count < Math.Min(replicas, serving.Nodes.Count);
        var isSmall = primaries.Concat(owners).Any(list => list.Length < replicas);
        var source = new HashRing(consolidates ? target.Epoch : ring.Epoch, isSmall || mayPromote ? primaries : complete);
        return new RingPlan(
            ring.Epoch, IdOf(ring.Serving, target, staged, removed), target, claimants, removed, Claim.Moves(complete, owners),
            Claim.Risks(owners, claimants, replicas), [.. Enumerable.Range(0, target.PartitionCount).Where(p => primaries[p].All(IsLost))])
        { Source = source, IsOfSmallRing = isSmall, NeedsFollowUp = !owners.SequenceEqual(claimed) };

        // An owner that moves forward may become a primary of buckets with a smaller N. It has none
        // of their keys, so it must receive the partition like a new owner.
        ImmutableArray<NodeId> WithoutPromoted(ImmutableArray<NodeId> from, ImmutableArray<NodeId> to)
        {
            var kept = from.RemoveAll(node => sizes.Any(n => to.Take(n).Contains(node) && from.IndexOf(node) >= n));
            return kept.All(IsLost) ? from : kept;
        }

        bool IsLost(NodeId node) => !state.Members.TryGetValue(node, out var member) || member.IsGone || removed.Contains(node);
    }

    /// <summary>The state after the commit.</summary>
    /// <param name="isReachable">Whether the committing node believes a member reachable.</param>
    /// <exception cref="PlanException">A change is in progress, or a node that must know of the plan does not answer.</exception>
    public ClusterState Commit(ClusterState state, NodeId self, Func<NodeId, bool> isReachable)
    {
        var ring = state.Ring;
        if (Splitting.IsStaged(state)) Splitting.Check(state);
        if (!ring.IsSettled && Removed.IsEmpty)
        {
            var left = Enumerable.Range(0, ring.To.PartitionCount).Count(p => !ring.IsMoved(p));
            throw new PlanException($"the change of epoch {ring.Epoch} is in progress: {left} of {ring.To.PartitionCount} partitions still have to move. Wait for it, or force-remove the node that blocks it");
        }
        var standings = StandingsAfter(state, Removed);
        foreach (var node in Voters(state, standings))
            if (!isReachable(node))
                throw new PlanException($"node {node} does not answer, and every remaining or leaving node must acknowledge a plan. "
                    + "Restart, replace or force-remove it, or commit with --when-possible");
        var next = new RingVersion(Source ?? ring.Serving, Target, Id, standings).KnownBy(self);
        return Overtaking.WithFollowUp(state.With(IsOfSmallRing ? next.AsOfSmallRing() : next), NeedsFollowUp);
    }

    /// <summary>The nodes that must acknowledge the staged changes.</summary>
    internal static IEnumerable<NodeId> Voters(ClusterState state, ImmutableArray<NodeId> removed) =>
        Voters(state, StandingsAfter(state, removed));

    // A node that this one has not met (a founder that never came, or any node if this one's store is new) counts too.
    private static IEnumerable<NodeId> Voters(ClusterState state, ImmutableSortedDictionary<NodeId, MemberStatus> standings) =>
        from standing in standings
        where standing.Value is MemberStatus.Up or MemberStatus.Leaving
            && state.Members.GetValueOrDefault(standing.Key) is not { IsGone: true }
        select standing.Key;

    private static RingPlan Split(HashRing whole, HashRing halves, ImmutableArray<Claimant> claimants, int replicas)
    {
        var target = new HashRing(whole.Epoch + 1, halves.Owners);
        var risks = Claim.Risks(target.Owners, claimants, replicas);
        return new(whole.Epoch, IdOf(whole, target, [], []), target, claimants, [], [], risks, []) { Source = halves };
    }

    private static ImmutableSortedDictionary<NodeId, MemberStatus> StandingsAfter(ClusterState state, ImmutableArray<NodeId> removed)
    {
        var standings = state.Ring.Standings.ToBuilder();
        foreach (var (node, change) in state.Staged)
        {
            standings[node] = change.Kind switch
            {
                ChangeKind.Join => MemberStatus.Up,
                _ when removed.Contains(node) => MemberStatus.Removed,
                _ => MemberStatus.Leaving,
            };
            if (change.Kind == ChangeKind.Replace) standings[change.By!.Value] = MemberStatus.Up;
        }
        return standings.ToImmutable();
    }

    private static ImmutableArray<Claimant> ClaimantsOf(ClusterState state, Dictionary<NodeId, StagedChange> staged)
    {
        var successors = staged.Values.Where(c => c.Kind == ChangeKind.Replace).Select(c => c.By).ToHashSet();
        return
        [
            .. state.Members.Values
                .Where(m => staged.TryGetValue(m.Id, out var change) ? change.Kind == ChangeKind.Join : m.Status == MemberStatus.Up || successors.Contains(m.Id))
                .Select(m => m.Claimant),
        ];
    }

    private static ulong IdOf(HashRing from, HashRing target, Dictionary<NodeId, StagedChange> staged, ImmutableArray<NodeId> removed) => RingVersion.IdOf(from, target, to =>
    {
        foreach (var (node, change) in staged.OrderBy(s => s.Key))
        {
            to.Text(node.Name);
            to.Byte((byte)change.Kind);
        }
        foreach (var node in removed) to.Text(node.Name);
    });
}
