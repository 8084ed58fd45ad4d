using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;

namespace Dynamo.Core.Replicas;

/// <summary>The one rule for which replicas suffice to read a bucket (docs/decisions/membership.md).</summary>
internal static class ReadQuorums
{
    /// <summary>
    /// The joint quorum of a read. While N changes, a strict read needs a majority under each former N, in each table of
    /// the ring. If that majority is down, other reads are content with the former primaries that are up.
    /// </summary>
    /// <exception cref="InvalidOperationException">The move is unknown.</exception>
    public static QuorumGroup[] Of(ClusterView view, string bucket, QuorumRules rules, int partition, ReadPurpose purpose)
    {
        var move = view.State.MoveOf(bucket)
            ?? throw new InvalidOperationException($"it is unknown whether the N of bucket {bucket} is changing");
        var replicas = new ReplicaSet(view.State.Ring, partition, rules.N, move.IsOpen ? move : null);
        if (view.State.IsLinearizable(bucket))
            return [.. Majorities(replicas), .. FormerMajorities(view.State, move, partition)];
        var isStrict = purpose is ReadPurpose.Get or ReadPurpose.Page ? rules.PR > 0 : purpose != ReadPurpose.QueriedGet;
        var current = purpose switch
        {
            ReadPurpose.Page or ReadPurpose.Export => PageGroups(replicas, rules.NodesPerRead, isStrict),
            ReadPurpose.Restore => replicas.Groups(rules.W).Select(w => w with { Needed = w.Nodes.Length - w.Needed + 1 }),
            ReadPurpose.Feed => Majorities(replicas),
            _ => [],
        };
        var former =
            from majority in FormerMajorities(view.State, move, partition)
            select isStrict ? majority : majority with { Needed = Math.Min(majority.Needed, majority.Nodes.Count(view.IsHealthy)) };
        return [.. current, .. former];
    }

    public static IEnumerable<QuorumGroup> FormerMajorities(ClusterState state, BucketMove move, int partition) =>
        move.FormerNs.SelectMany(n => Majorities(Placement.For(state, partition, n)));

    // No put depends on the former primaries, so they stand in for the current ones only in a read that is not strict.
    private static IEnumerable<QuorumGroup> PageGroups(ReplicaSet replicas, int r, bool isStrict)
    {
        yield return new([.. isStrict ? replicas.Primaries : replicas.Holders], r);
        if (replicas.NextPrimaries is { IsEmpty: false } next) yield return QuorumGroup.Of(next, r);
    }

    private static IEnumerable<QuorumGroup> Majorities(ReplicaSet replicas) =>
        replicas.Groups(replicas.N).Select(table => QuorumGroup.MajorityOf(table.Nodes));
}
