using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Identity;

/// <summary>Decides which cluster a node without an id joins (docs/decisions/identity.md).</summary>
/// <param name="Seeds">They may include the node's own address.</param>
/// <param name="Copy">The state of a store with another history's records. It joins only a cluster that has its name.</param>
/// <param name="Defaults">The options of a bucket that has none of its own.</param>
internal sealed record Joining(
    NodeId Self, NodeAddress Address, ImmutableArray<NodeAddress> Seeds, bool IsFounder, ClusterState? Copy, BucketOptions Defaults)
{
    /// <summary>Begins the status warning of such a node.</summary>
    public const string Warning = "waits for a cluster";

    private const string FromCopies = "dynamo admin init --from-copies";

    private const string Cures = "If it has had data, mount its volume. Otherwise correct dynamo.cluster.seeds, or create "
        + "a new cluster with 'dynamo admin init'";

    /// <summary>The refusal of a request to such a node, with the cures.</summary>
    /// <param name="node">Null: whichever node the client has reached.</param>
    public static string Refusal(NodeId? node) =>
        $"{(node is null ? "the node" : $"node {node}")} {Warning} ('dynamo admin status' says why). {Cures}";

    /// <summary>The code of the node's status warning.</summary>
    public NodeConditions Conditions => NodeConditions.WaitsForCluster | (Copy is null ? NodeConditions.None : NodeConditions.WaitsAsCopy);

    public NodeAddress[] OtherSeeds => [.. Seeds.Where(seed => seed != Address).Distinct()];

    /// <summary>Two waiting nodes exchange nothing, because the cluster that both have chosen may yet vanish.</summary>
    /// <param name="difference">What the peer has sent.</param>
    public static bool AreBothWaiting(ClusterState own, ClusterState difference) =>
        !own.IsFounded && !difference.IsFounded && difference.Members.Count > 0;

    /// <summary>A caller may be of any cluster, so it counts only if no seed can know better.</summary>
    public bool HeedsCallers(IReadOnlyCollection<ClusterSighting> seen) =>
        OtherSeeds.All(seed => seen.Any(one => one.Source == seed && !one.IsFormed));

    /// <param name="seen">The latest response of each seed and caller that has the node's cluster name.</param>
    /// <param name="isLate">The silent seeds have had their time to respond.</param>
    /// <returns>The cluster, or why there is none.</returns>
    public (ClusterSighting? Cluster, string Reason) Choose(IReadOnlyCollection<ClusterSighting> seen, bool isLate)
    {
        var heedsCallers = HeedsCallers(seen);
        ClusterSighting[] heeded = [.. seen.Where(one => heedsCallers ? ListsSelf(one) : OtherSeeds.Contains(one.Source))];
        var clusters = ClusterChoice.Among(heeded);
        if (clusters.Length > 1) return (null, ClusterChoice.Conflict(heedsCallers ? "nodes that call it" : "seeds", clusters));
        if (clusters is not [var cluster] || !(heedsCallers || isLate || ClusterChoice.IsDecided(OtherSeeds, heeded)))
            return (null, Silence(seen));
        return WhyNot(cluster) is { } reason ? (null, reason) : (cluster, "");
    }

    /// <summary>The node's status warning, with the cures.</summary>
    public string Explain(string reason) => Copy is not null
        ? $"{Warning}: {reason}. Its store is a copy, so start a cluster that has a node {Self}, or run '{FromCopies}'"
        : $"{Warning}: {reason}. {Cures}";

    private bool ListsSelf(ClusterSighting cluster) => cluster.State.Members.GetValueOrDefault(Self)?.Address == Address;

    // A stranger at a seed's address must not get an empty node in the place of its own member, nor a founder.
    private string? WhyNot(ClusterSighting cluster)
    {
        var hasName = cluster.State.Members.ContainsKey(Self) || cluster.State.Ring.Standings.ContainsKey(Self);
        if (Copy is not null && !hasName) return $"the cluster {cluster} has no node {Self}";
        if (Copy is not null && StoreCopy.WhyLosesSiblings(Copy, cluster.State, Defaults) is { } loss) return loss;
        if (!(IsFounder || hasName) || ListsSelf(cluster) || cluster.ListsMost(Seeds)) return null;
        return $"the cluster {cluster} has neither a node {Self} at {Address} nor most of the seeds";
    }

    private string Silence(IReadOnlyCollection<ClusterSighting> seen)
    {
        NodeAddress[] silent = [.. OtherSeeds.Except(seen.Select(one => one.Source))];
        return silent.Length == 0 ? "no seed has one" : $"no node of its cluster responds at {string.Join(", ", silent.Take(3))}";
    }
}
