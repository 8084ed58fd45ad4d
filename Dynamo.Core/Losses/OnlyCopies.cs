using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Losses;

/// <summary>
/// Decides whether set-aside records may be the only copy of acknowledged writes, so that deleting them needs consent.
/// </summary>
internal static class OnlyCopies
{
    /// <summary>The largest N whose buckets may have such records on this node; 0: none may.</summary>
    public static int UpToN(ClusterState state, NodeId self, BucketOptions defaults, Completeness own)
    {
        // Releases up to 0.12.0 set aside a disk from before a restore, which has the writes since the backup.
        if (state.Entries[EntryTag.PredatesRestore, self.Name].IsOn) return QuorumRules.MaxN;
        // Until a refill has ended, it is open whether the other replicas are complete.
        if (PossibleLoss.IsSuspected(state, defaults) || own.Awaited.Any()) return QuorumRules.MaxN;
        var isSoleReplica = own.Refilling.Any() && state.ReplicaCounts(defaults)[0] == 1;
        var lost = own.Losses.Values.Concat(LostPartitions.In(state, _ => true).UpToN.Values);
        return lost.Append(isSoleReplica ? 1 : 0).Max();
    }

    /// <summary>By the node's own report.</summary>
    public static bool AreAt(ClusterState state, NodeId node) => state.Entries[EntryTag.OnlyCopies, node.Name].IsOn;

    /// <param name="hasSetAside">The node has any set-aside records.</param>
    public static ClusterState Report(ClusterState state, NodeId node, bool hasAny, bool hasSetAside = true)
    {
        var entries = state.Entries.WithFlag(EntryTag.OnlyCopies, node.Name, hasAny);
        if (!hasSetAside) entries = entries.WithFlag(EntryTag.PredatesRestore, node.Name, isOn: false);
        return entries == state.Entries ? state : state.With(entries);
    }

    public static string Refusal(NodeId node) =>
        $"the set-aside records of node {node} may be the only copy of acknowledged writes: {Remedy(node)}";

    /// <param name="uncovered">The number of records that no reachable replica has.</param>
    public static string Refusal(NodeId node, long uncovered) =>
        $"no replica has {uncovered} of the set-aside records of node {node}, which are lost writes or keys that were "
        + $"deleted since: {Remedy(node)}";

    public static string Remedy(NodeId node) =>
        $"'dynamo admin old-records {node} --restore' serves them again, and '--discard --yes' gives them up";
}
