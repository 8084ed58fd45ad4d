using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>
/// The record that more stores were replaced or removed at once than a write survives (docs/decisions/identity.md). Acknowledged
/// writes may then be only on detached disks or among set-aside records. It stands until an operator accepts it.
/// </summary>
internal static class PossibleLoss
{
    public const string Warning =
        "acknowledged writes may be lost, because several stores were replaced, removed or rolled back at once. No tombstone "
        + "is reaped meanwhile, so deletes free no disk space, also in linked sites. Put back or salvage the volumes that you "
        + "have, restore any old records, wait until 'dynamo admin verify' passes, and then run 'dynamo admin accept-losses'";

    /// <summary>Stands for the buckets that have no options of their own.</summary>
    public const string OtherBuckets = "*";

    /// <summary>The cause for a store that was away when a loss was accepted.</summary>
    public const string Returned = "returned";

    /// <summary>The cause for set-aside records that are older than this record.</summary>
    public const string Upgraded = "upgraded";

    public static bool Stands(ClusterState state) => state.Entries.All(EntryTag.PossibleLoss).Any(cause => cause.Entry.IsOn);

    /// <summary>Also true between the replacement of the stores and the first refill, which records the loss.</summary>
    public static bool IsSuspected(ClusterState state, BucketOptions defaults) => Stands(state) || AreTooManyLost(state, defaults);

    /// <summary>Whether a majority of some key's primaries may have forgotten a decision, so that no round is safe.</summary>
    public static bool StopsRounds(ClusterState state, BucketOptions defaults)
    {
        // These causes only keep a returned or an old store's records from being given up unasked.
        var standing = state.Entries.All(EntryTag.PossibleLoss).Where(cause => cause.Entry.IsOn);
        return standing.Any(cause => cause.Name.Split(' ')[0] is not (Returned or Upgraded)) || AreTooManyLost(state, defaults);
    }

    /// <summary>Records the possible loss of a new plan that removes too many of a partition's primaries.</summary>
    /// <remarks>A fill finds out whether a removal and the gaps of another primary add up to one.</remarks>
    public static ClusterState RecordRemovals(ClusterState former, ClusterState state, BucketOptions defaults)
    {
        if (state.Ring.IsSamePlan(former.Ring)) return state;
        var cause = $"removed {state.Ring.PlanId:x16}";
        var isKnown = state.Entries[EntryTag.PossibleLoss, cause].Version > 0;
        return !isKnown && AreTooMany(state, defaults, node => IsRemoved(state, node)) ? Record(state, cause) : state;
    }

    /// <summary>The buckets in which acknowledged writes may have no copy left once these nodes are removed.</summary>
    public static IEnumerable<string> BucketsAtRisk(
        ClusterState state, BucketOptions defaults, IReadOnlyCollection<NodeId> removed)
    {
        var risky = state.Quorums(defaults).Where(quorum => Enumerable.Range(0, state.Ring.Serving.PartitionCount)
            .Any(partition => IsAtRisk(quorum, [.. Placement.For(state, partition, quorum.N).Primaries]))).ToHashSet();
        var named = state.Buckets.Where(bucket => risky.Contains(bucket.Value.Options.Quorum)).Select(bucket => bucket.Key);
        return risky.Contains(defaults.Quorum) ? named.Append(OtherBuckets) : named;

        bool IsAtRisk(QuorumRules quorum, NodeId[] primaries)
        {
            // A founder that never started has held nothing.
            var leaving = Array.FindAll(primaries, node => removed.Contains(node) && state.Members.ContainsKey(node));
            var lost = leaving.Length + primaries.Except(leaving).Count(node => IsReplaced(state, node) || IsRemoved(state, node));
            return leaving.Length > 0 && lost >= Math.Min(Math.Min(quorum.W, primaries.Length), TooMany(quorum, primaries.Length));
        }
    }

    /// <summary>Whether W or a majority of a partition's primaries, and at least two, have lost their writes.</summary>
    /// <param name="countLost">Counts such stores among the primaries.</param>
    public static bool AreTooMany(
        ClusterState state, IEnumerable<QuorumRules> quorums, int partition, Func<NodeId[], int> countLost) =>
        quorums.Any(quorum => Placement.For(state, partition, quorum.N).Primaries.ToArray() is var primaries
            && countLost(primaries) >= TooMany(quorum, primaries.Length));

    public static bool IsReplaced(ClusterState state, NodeId node) =>
        state.Entries[EntryTag.StoreReplaced, node.Name].IsOn && !state.IsGone(node);

    /// <summary>The node has run, and was removed without handoff.</summary>
    public static bool IsRemoved(ClusterState state, NodeId node) =>
        state.Members.GetValueOrDefault(node)?.Status == MemberStatus.Removed;

    /// <param name="cause">Unique to the incident, so that accepting one incident never covers another.</param>
    public static ClusterState Record(ClusterState state, string cause) =>
        state.With(TaggedEntries.Empty.WithFlag(EntryTag.PossibleLoss, cause, isOn: true));

    public static ClusterState Accept(ClusterState state) => state.With(state.Entries.All(EntryTag.PossibleLoss).Aggregate(
        state.Entries, (entries, cause) => entries.WithFlag(EntryTag.PossibleLoss, cause.Name, isOn: false)));

    /// <summary>Whether a store was away when a loss was accepted. It may hold the writes that were given up.</summary>
    /// <param name="own">The store's state.</param>
    /// <param name="merged">Its merge with a peer's.</param>
    public static bool WasAcceptedWithout(ClusterState own, ClusterState merged) => !own.Ring.To.IsNone
        && merged.Entries.All(EntryTag.PossibleLoss)
            .Any(cause => !cause.Entry.IsOn && cause.Entry.Follows(own.Entries[EntryTag.PossibleLoss, cause.Name]));

    private static bool AreTooManyLost(ClusterState state, BucketOptions defaults) =>
        AreTooMany(state, defaults, node => IsReplaced(state, node) || IsRemoved(state, node));

    private static int TooMany(QuorumRules quorum, int primaries) =>
        Math.Max(2, Math.Min(quorum.W, QuorumRules.Majority(primaries)));

    private static bool AreTooMany(ClusterState state, BucketOptions defaults, Func<NodeId, bool> isLost)
    {
        if (state.Ring.Serving.Nodes.Count(isLost) < 2) return false;
        QuorumRules[] quorums = [.. state.Quorums(defaults)];
        return Enumerable.Range(0, state.Ring.Serving.PartitionCount).Any(partition =>
            AreTooMany(state, quorums, partition, primaries => primaries.Count(isLost)));
    }
}
