using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>
/// The record that more stores were replaced at once than a write survives (docs/decisions/disasters.md). Acknowledged
/// writes may then be only on detached disks or among set-aside records. It stands until an operator accepts it.
/// </summary>
internal static class PossibleLoss
{
    public const string Warning =
        "acknowledged writes may be lost, because several stores were replaced or rolled back at once. No tombstone is "
        + "reaped meanwhile, so deletes free no disk space, also in linked sites. Put back the volumes that you have, restore "
        + "any old records, wait until 'dynamo admin verify' passes, and then run 'dynamo admin accept-losses'";

    public static bool Stands(ClusterState state) => state.Entries.All(EntryTag.PossibleLoss).Any(cause => cause.Entry.IsOn);

    /// <summary>Also true between the replacement of the stores and the first refill, which records the loss.</summary>
    public static bool IsSuspected(ClusterState state, BucketOptions defaults)
    {
        if (Stands(state)) return true;
        if (state.Entries.All(EntryTag.StoreReplaced).Count(flag => flag.Entry.IsOn) < 2) return false;
        QuorumRules[] quorums = [.. state.Quorums(defaults)];
        return Enumerable.Range(0, state.Ring.Serving.PartitionCount).Any(partition =>
            AreTooMany(state, quorums, partition, primaries => primaries.Count(node => IsReplaced(state, node))));
    }

    /// <summary>Whether W or a majority of a partition's primaries, and at least two, have lost their writes.</summary>
    /// <param name="countLost">Counts such stores among the primaries.</param>
    public static bool AreTooMany(
        ClusterState state, IEnumerable<QuorumRules> quorums, int partition, Func<NodeId[], int> countLost) =>
        quorums.Any(quorum => Placement.For(state, partition, quorum.N).Primaries.ToArray() is var primaries
            && countLost(primaries) >= Math.Max(2, Math.Min(quorum.W, (primaries.Length / 2) + 1)));

    public static bool IsReplaced(ClusterState state, NodeId node) =>
        state.Entries[EntryTag.StoreReplaced, node.Name].IsOn && !state.IsGone(node);

    /// <param name="cause">Unique to the incident, so that accepting one incident never covers another.</param>
    public static ClusterState Record(ClusterState state, string cause) =>
        state.Level < FeatureLevel.V090
            ? state : state.With(TaggedEntries.Empty.WithFlag(EntryTag.PossibleLoss, cause, isOn: true));

    public static ClusterState Accept(ClusterState state) => state.With(state.Entries.All(EntryTag.PossibleLoss).Aggregate(
        state.Entries, (entries, cause) => entries.WithFlag(EntryTag.PossibleLoss, cause.Name, isOn: false)));

    /// <summary>Whether a store was away when a loss was accepted. It may hold the writes that were given up.</summary>
    /// <param name="own">The store's state.</param>
    /// <param name="merged">Its merge with a peer's.</param>
    public static bool WasAcceptedWithout(ClusterState own, ClusterState merged) => !own.Ring.To.IsNone
        && merged.Entries.All(EntryTag.PossibleLoss)
            .Any(cause => !cause.Entry.IsOn && cause.Entry.Follows(own.Entries[EntryTag.PossibleLoss, cause.Name]));
}
