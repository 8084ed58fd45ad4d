using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Planning;

/// <summary>
/// Constrains a removal that is committed while another plan is in progress (docs/decisions/membership.md). A partition
/// that has not moved in the planner's view may have moved in that of other nodes, which then use only its new owners.
/// The removal keeps those owners, so that its joint quorums overlap with theirs.
/// </summary>
/// <param name="ring">The plan in progress.</param>
/// <param name="sizes">Each N in use, ascending.</param>
/// <param name="isLost">The node is gone, or the new plan removes it.</param>
internal sealed class Overtaking(RingVersion ring, int[] sizes, ImmutableArray<Claimant> claimants, Func<NodeId, bool> isLost)
{
    private readonly Dictionary<NodeId, string> _zones = claimants.ToDictionary(node => node.Id, node => node.Zone);

    /// <summary>A removal has kept owners that the claim would have changed, so the nodes commit one more plan.</summary>
    /// <remarks>A rival plan may have cleared the flag, so a leaving node that is still an owner counts too.</remarks>
    public static bool NeedsFollowUp(ClusterState state) => state.Entries[EntryTag.FollowUpPlan, ""].IsOn
        || state.Ring.To.Nodes.Any(node => state.Ring.Standings.GetValueOrDefault(node) == MemberStatus.Leaving);

    public static ClusterState WithFollowUp(ClusterState state, bool isNeeded) =>
        state.With(state.Entries.WithFlag(EntryTag.FollowUpPlan, "", isNeeded));

    /// <summary>The list from which the claim starts. Departing owners have the data, so they take the places of lost nodes.</summary>
    /// <param name="isReplaced">The lost node has a successor, which takes its places.</param>
    public ImmutableArray<NodeId> StartOf(int partition, ImmutableArray<NodeId> serving, Func<NodeId, bool> isReplaced)
    {
        if (ring.IsMoved(partition)) return serving;
        var planned = PlannedOwners(partition);
        var departing = new Queue<NodeId>(serving.Except(planned).Where(_zones.ContainsKey));
        return [.. planned.Select(node => isLost(node) && !isReplaced(node) && departing.TryDequeue(out var back) ? back : node)];
    }

    /// <summary>The claimed list if it keeps the planned primaries of every N; otherwise the planned list with its holes filled.</summary>
    public ImmutableArray<NodeId> Pin(int partition, ImmutableArray<NodeId> claimed)
    {
        if (ring.IsMoved(partition)) return claimed;
        var planned = PlannedOwners(partition);
        if (sizes.All(n => !planned.Take(n).Where(node => !isLost(node)).Except(claimed.Take(n)).Any())) return claimed;
        var usedZones = planned.Select(_zones.GetValueOrDefault).Where(zone => !string.IsNullOrEmpty(zone)).ToHashSet();
        var spares = new Queue<NodeId>(claimed.Except(planned).OrderBy(node => usedZones.Contains(_zones[node])));
        var pinned = new List<NodeId>();
        foreach (var node in planned)
        {
            if (!isLost(node)) pinned.Add(node);
            else if (spares.TryDequeue(out var spare)) pinned.Add(spare);
        }
        return [.. pinned.Concat(spares).Take(claimed.Length)];
    }

    private NodeId[] PlannedOwners(int partition) => ring.To.Primaries(partition, sizes[^1]).ToArray();
}
