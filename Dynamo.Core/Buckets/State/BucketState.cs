using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;

namespace Dynamo.Core.Buckets.State;

/// <summary>
/// All that a cluster knows of one bucket (docs/decisions/buckets.md). Readers ask <see cref="Quorums"/> which replicas
/// suffice, and operators change the state by a <see cref="BucketPatch"/>.
/// </summary>
/// <param name="Entry">The options; version 0 stands for the cluster's defaults.</param>
/// <param name="Sites">Null: no list was ever set, or the state is from a client's directory.</param>
/// <param name="Move">The last change of N, or <see cref="BucketMove.None"/>. Null: unknown, as in a client's directory.</param>
internal sealed record BucketState(
    string Name, BucketEntry Entry, StaleChoice Stale, FeedSetting Feed, Revised<string>? Sites, BucketMove? Move)
{
    public BucketOptions Options => Entry.Options;

    public static BucketState Of(ClusterState cluster, string name, BucketOptions defaults)
    {
        var entry = cluster.Buckets.GetValueOrDefault(name);
        // The N of a bucket without options of its own has never changed.
        var move = cluster.Moves.GetValueOrDefault(name) ?? (cluster.LacksMoves && entry is not null ? null : BucketMove.None);
        return new(
            name, entry ?? new BucketEntry(0, defaults), cluster.StaleChoices.GetValueOrDefault(name), cluster.FeedOf(name),
            cluster.Links.Scopes.GetValueOrDefault(name), move);
    }

    /// <summary>The state under the quorum numbers of one request.</summary>
    public static BucketState Of(ClusterState cluster, string name, QuorumRules rules)
    {
        var bucket = Of(cluster, name, BucketOptions.Default);
        return bucket with { Entry = bucket.Entry with { Options = bucket.Options with { Quorum = rules } } };
    }

    /// <summary>Whether two nodes agree on all that an operator sets.</summary>
    public bool HasSettingsOf(BucketState other) =>
        (Entry, Stale, Feed, Sites?.Version) == (other.Entry, other.Stale, other.Feed, other.Sites?.Version)
        && (Sites?.Items ?? []).SequenceEqual(other.Sites?.Items ?? []);

    /// <summary>
    /// The joint quorum of a read. While N changes, a strict read needs a majority under each former N, in each table of
    /// the ring. If that majority is down, other reads are content with the former primaries that are up.
    /// </summary>
    /// <exception cref="InvalidOperationException">The move is unknown.</exception>
    public QuorumGroup[] Quorums(ClusterView view, int partition, ReadPurpose purpose)
    {
        var move = Move ?? throw new InvalidOperationException($"it is unknown whether the N of bucket {Name} is changing");
        var rules = Options.Quorum;
        var replicas = new ReplicaSet(view.State.Ring, partition, rules.N, move.IsOpen ? move : null);
        var isStrict = purpose is ReadPurpose.Get or ReadPurpose.Page ? rules.PR > 0 : purpose != ReadPurpose.QueriedGet;
        var current = purpose switch
        {
            ReadPurpose.Page or ReadPurpose.Export => PageGroups(replicas, Math.Max(rules.R, rules.PR), isStrict),
            ReadPurpose.Restore => replicas.Groups(rules.W).Select(w => w with { Needed = w.Nodes.Length - w.Needed + 1 }),
            ReadPurpose.Feed => Majorities(replicas),
            _ => [],
        };
        var former =
            from n in move.FormerNs
            from majority in Majorities(Placement.For(view.State, partition, n))
            select isStrict ? majority : majority with { Needed = Math.Min(majority.Needed, majority.Nodes.Count(view.IsHealthy)) };
        return [.. current, .. former];
    }

    // No put depends on the former primaries, so they stand in for the current ones only in a read that is not strict.
    private static IEnumerable<QuorumGroup> PageGroups(ReplicaSet replicas, int r, bool isStrict)
    {
        yield return new([.. isStrict ? replicas.Primaries : replicas.Holders], r);
        if (replicas.NextPrimaries is { IsEmpty: false } next) yield return QuorumGroup.Of(next, r);
    }

    private static IEnumerable<QuorumGroup> Majorities(ReplicaSet replicas) =>
        replicas.Groups(replicas.N).Select(table => QuorumGroup.MajorityOf(table.Nodes));
}
