using Dynamo.Core.Buckets;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Membership;

/// <summary>The state of one member, as far as the stop of another depends on it.</summary>
/// <param name="WhyAbsent">Follows the member's name, as in "is down"; null: the member serves.</param>
internal sealed record ReplicaHealth(string? WhyAbsent, bool RefusesWrites, StoreGaps Gaps)
{
    public static ReplicaHealth Absent(string why) => new(why, RefusesWrites: false, StoreGaps.None);
}

/// <summary>
/// Decides whether a node may stop now: the other primaries of each of its partitions must make every bucket's quorums. A
/// quorum that needs all N replicas fails during any stop, so waiting cannot help it, and it demands only the others.
/// </summary>
/// <param name="members">A node that is not listed is down.</param>
internal sealed class StopRule(ClusterState state, BucketOptions defaults, IReadOnlyDictionary<NodeId, ReplicaHealth> members)
{
    /// <param name="isVolatile">The node's store ends with its process, so every other copy must be complete.</param>
    /// <param name="hints">The hints that the node holds.</param>
    /// <returns>One line for each obstacle; empty: the node may stop.</returns>
    public IEnumerable<string> Obstacles(NodeId node, bool isVolatile, long hints)
    {
        if (state.Members.GetValueOrDefault(node)?.Status == MemberStatus.Leaving) return [$"{node} is still handing off"];
        var quorums = state.Buckets.Values.Select(bucket => bucket.Options.Quorum).Append(defaults.Quorum).Distinct();
        var obstacles =
            from quorum in quorums
            from partition in Enumerable.Range(0, state.Ring.Serving.PartitionCount)
            from table in Placement.For(state, partition, quorum.N).Groups(quorum.N)
            where table.Nodes.Contains(node)
            from obstacle in Obstacles(node, table with { Nodes = table.Nodes.Remove(node) }, partition, quorum, isVolatile)
            select obstacle;
        return obstacles.Concat(isVolatile && hints > 0 ? [$"{node} holds {hints} hints in memory"] : [])
            .Distinct().Order(StringComparer.Ordinal);
    }

    private IEnumerable<string> Obstacles(NodeId node, QuorumGroup others, int partition, QuorumRules quorum, bool isVolatile)
    {
        if (isVolatile && others.Nodes.IsEmpty) return [$"{node} holds the only copy of some keys in memory"];
        var (first, last) = state.Ring.Serving.Tokens(partition);
        var (reads, writes) = isVolatile ? (quorum.N, quorum.N)
            : (Math.Max(quorum.R, quorum.PR), Math.Max(quorum.W, Math.Max(quorum.PW, quorum.DW)));
        return Lacking(reads, health => Completeness.Counts(health.Gaps, first, last) ? null : "is refilling")
            .Concat(Lacking(writes, health => health.RefusesWrites ? "refuses writes" : null));

        IEnumerable<string> Lacking(int needed, Func<ReplicaHealth, string?> fault)
        {
            return QuorumGroup.Shortfall([QuorumGroup.Of(others.Nodes, needed)], other => WhyNot(other) is null) is null ? []
                : others.Nodes.Where(other => WhyNot(other) is not null).Select(other => $"{other} {WhyNot(other)}");

            string? WhyNot(NodeId other) => members.TryGetValue(other, out var health) ? health.WhyAbsent ?? fault(health) : "is down";
        }
    }
}
