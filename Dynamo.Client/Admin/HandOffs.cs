using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>The handoffs that follow a plan: former owners give up their records, and leaving nodes exit.</summary>
/// <param name="cluster">The contact's directory, in which the plan has ended.</param>
/// <param name="nodes">The members' reports.</param>
internal sealed class HandOffs(ClusterDirectory cluster, IReadOnlyList<NodeTransfers> nodes)
{
    public bool AreDone => cluster.State.Ring.IsSettled && !Partitions.Any() && !Leaving.Any() && Silent.Length == 0;

    /// <summary>The members that gave no report, although the contact believes them up.</summary>
    public NodeId[] Silent =>
    [
        .. nodes.Where(node => node.HandingOff is null).Select(node => node.Node)
            .Intersect(cluster.State.RingMembers).Except(cluster.Unreachable),
    ];

    private IEnumerable<int> Partitions =>
        nodes.SelectMany(node => node.HandingOff ?? []).Select(handOff => handOff.Partition);

    private IEnumerable<NodeId> Leaving =>
        cluster.State.Present.Where(member => member.Status == MemberStatus.Leaving).Select(member => member.Id);

    /// <returns>Null: the remaining handoffs need no operator.</returns>
    public string? WhyStuck()
    {
        NodeId[] down = [.. Needed().Intersect(cluster.Unreachable).Order()];
        if (down.Length > 0)
            return $"a handoff waits for members that are down: start {NodeNames.Some(down)}, and run 'dynamo admin transfers --wait'";
        var holders = Leaving.Where(node => OnlyCopies.AreAt(cluster.State, node));
        return holders.Select(node => OnlyCopies.Refusal(node)).FirstOrDefault();
    }

    /// <summary>For a directory in which the plan has not ended.</summary>
    /// <returns>Null: the plan has not begun, a partition is moving, or all members are up.</returns>
    public string? WhyPlanStalls()
    {
        NodeId[] down = [.. cluster.State.RingMembers.Intersect(cluster.Unreachable).Order()];
        var isMoving = nodes.SelectMany(node => node.Receiving ?? []).Any(transfer => transfer.Waiting == "");
        if (cluster.State.Ring.IsSettled || isMoving || down.Length == 0) return null;
        return $"the plan waits for members that are down: start {NodeNames.Some(down)}, and run 'dynamo admin transfers --wait'";
    }

    // A leaving node may hold hints for any member, and a change of N needs them all.
    private IEnumerable<NodeId> Needed()
    {
        if (Leaving.Any() || cluster.State.OpenMoves.Any()) return cluster.State.RingMembers;
        var replicas = cluster.State.MaxReplicas(cluster.Defaults);
        var ring = cluster.State.Ring.Serving;
        return Partitions.Where(partition => partition < ring.PartitionCount)
            .SelectMany(partition => ring.Primaries(partition, replicas).ToArray());
    }
}
