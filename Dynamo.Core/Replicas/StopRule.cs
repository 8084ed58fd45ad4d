using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Replicas;

/// <summary>The state of one member, as far as the stop of another depends on it.</summary>
/// <param name="WhyAbsent">Follows the member's name, as in "is down"; null: the member serves.</param>
internal sealed record ReplicaHealth(string? WhyAbsent, bool RefusesWrites, StoreGaps Gaps)
{
    /// <summary>See <see cref="HungDisks"/>.</summary>
    public bool HasHungDisk { get; init; }

    public string? WhyNotWrite => RefusesWrites ? "refuses writes" : HasHungDisk ? "has a disk that hangs" : null;

    public static ReplicaHealth Absent(string why) => new(why, RefusesWrites: false, StoreGaps.None);
}

/// <summary>
/// Decides whether nodes may stop now: the other primaries of each of their partitions must make every bucket's quorums. A
/// quorum that needs all N replicas fails during any stop, so waiting cannot help it, and it demands only the others.
/// </summary>
/// <param name="members">A node that is not listed is down.</param>
internal sealed class StopRule(ClusterState state, BucketOptions defaults, IReadOnlyDictionary<NodeId, ReplicaHealth> members)
{
    /// <param name="isVolatile">The stores end with their processes, so every other copy must be complete.</param>
    /// <param name="hints">The nodes that are to stop together, with the hints that each holds.</param>
    /// <returns>One line for each obstacle; empty: the nodes may stop.</returns>
    public IEnumerable<string> Obstacles(IReadOnlyDictionary<NodeId, long> hints, bool isVolatile)
    {
        var leavers = hints.Keys.Where(node => state.Members.GetValueOrDefault(node)?.Status == MemberStatus.Leaving);
        if (leavers.Any()) return leavers.Order().Select(node => $"{node} is still handing off");
        var obstacles =
            from quorum in state.Quorums(defaults)
            from partition in Enumerable.Range(0, state.Ring.Serving.PartitionCount)
            from table in Placement.For(state, partition, quorum.N).Groups(quorum.N)
            let stopping = table.Nodes.Where(hints.ContainsKey).Order().ToArray()
            where stopping.Length > 0
            from obstacle in Obstacles(stopping, table.Nodes.RemoveRange(stopping), partition, quorum, isVolatile)
            select obstacle;
        return obstacles.Concat(GrowthObstacles(hints.ContainsKey))
            .Concat(state.Buckets.Keys.SelectMany(bucket => MoveObstacles(bucket, hints.ContainsKey, isVolatile)))
            .Concat(hints.Where(n => isVolatile && n.Value > 0).Select(n => $"{n.Key} holds {n.Value} hints in memory"))
            .Distinct().Order(StringComparer.Ordinal);
    }

    // In a ring that grows to N nodes, a quorum can spare a primary only once the partition has moved.
    private IEnumerable<string> GrowthObstacles(Func<NodeId, bool> isStopping) =>
        from quorum in state.Quorums(defaults)
        from partition in Enumerable.Range(0, state.Ring.IsSettled ? 0 : state.Ring.Serving.PartitionCount)
        let replicas = Placement.For(state, partition, quorum.N)
        let primaries = replicas.Primaries.ToArray()
        where primaries.Length < replicas.NextPrimaries.Length && primaries.Length <= Math.Max(quorum.R, quorum.W)
        from node in primaries.Where(isStopping)
        select $"{node} holds partitions that the joining nodes have not received yet";

    // Until a bucket has moved, its keys may be only on the primaries of a former N. Here waiting does help.
    private IEnumerable<string> MoveObstacles(string bucket, Func<NodeId, bool> isStopping, bool isVolatile)
    {
        string[] changing = [$"the N of bucket {bucket} is still changing"];
        if (state.MoveOf(bucket) is not { } move) return changing;
        return
            from partition in Enumerable.Range(0, move.IsOpen ? state.Ring.Serving.PartitionCount : 0)
            from majority in ReadQuorums.FormerMajorities(state, move, partition)
            where majority.Nodes.Any(isStopping)
            let others = majority.Nodes.RemoveAll(node => isStopping(node))
            from obstacle in others.Length < majority.Needed ? changing
                : Incomplete(others, isVolatile ? others.Length : majority.Needed, partition)
            select obstacle;
    }

    private IEnumerable<string> Obstacles(
        NodeId[] stopping, ImmutableArray<NodeId> others, int partition, QuorumRules quorum, bool isVolatile)
    {
        if (isVolatile && others.IsEmpty && stopping is [var node]) return [$"{node} holds the only copy of some keys in memory"];
        var (reads, writes) = isVolatile ? (quorum.N, quorum.N) : (quorum.NodesPerRead, quorum.NodesPerWrite);
        if (Math.Min(Math.Max(reads, writes), others.Length + stopping.Length - 1) > others.Length)
            return [$"{string.Join(" and ", stopping)} hold replicas of the same partition"];
        return Incomplete(others, reads, partition)
            .Concat(Lacking(others, writes, health => health.WhyNotWrite));
    }

    private IEnumerable<string> Incomplete(ImmutableArray<NodeId> others, int needed, int partition)
    {
        var (first, last) = state.Ring.Serving.Tokens(partition);
        return Lacking(others, needed, health => Completeness.Counts(health.Gaps, first, last) ? null : "is refilling");
    }

    private IEnumerable<string> Lacking(ImmutableArray<NodeId> others, int needed, Func<ReplicaHealth, string?> fault)
    {
        return QuorumGroup.Shortfall([QuorumGroup.Of(others, needed)], other => WhyNot(other) is null) is null ? []
            : others.Where(other => WhyNot(other) is not null).Select(other => $"{other} {WhyNot(other)}");

        string? WhyNot(NodeId other) => members.TryGetValue(other, out var health) ? health.WhyAbsent ?? fault(health) : "is down";
    }
}
