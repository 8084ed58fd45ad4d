using Dynamo.Core.Backup;
using Dynamo.Core.Links;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Commands;

/// <summary>
/// The rule by which every command that changes the cluster state ends: enough nodes have saved a state that contains the
/// change, or something that has replaced it (docs/decisions/membership.md). The state only grows, so no test asks for equality.
/// </summary>
/// <param name="IsIn">Tests a node's saved state.</param>
/// <param name="Needed">One saved copy suffices for most changes, because gossip brings it to the other nodes.</param>
internal sealed record SavedChange(Func<ClusterState, bool> IsIn, int Needed = 1)
{
    public bool IsDone(IEnumerable<ClusterState> saved) => saved.Count(IsIn) >= Needed;

    /// <param name="changed">A state that has the change.</param>
    public static SavedChange OfBucket(ClusterState changed, string bucket, bool setsSites)
    {
        // Each node derives the move from the options.
        var options = changed.BucketTable[bucket] with { Move = null };
        return new(saved => saved.BucketTable[bucket].Merge(options) == saved.BucketTable[bucket]
            && (!setsSites || saved.Links.HasOrdersOf(changed.Links)));
    }

    /// <inheritdoc cref="OfBucket" path="/param"/>
    public static SavedChange OfGrants(ClusterState changed) => OfEntries(changed, EntryTag.Grant, EntryTag.DefaultAccess);

    /// <inheritdoc cref="OfBucket" path="/param"/>
    public static SavedChange OfRing(ClusterState changed) => new(saved => !changed.Ring.IsAfter(saved.Ring));

    /// <summary>A link must survive the loss of disks, since it decides which site takes a bucket's writes.</summary>
    public static SavedChange OfLinks(LinkState changed, int members, int defaultW, bool needsAll) =>
        new(saved => saved.Links.HasOrdersOf(changed), needsAll ? members : OrderRules.Quorum(members, defaultW));

    /// <param name="before">The contact's state before the command. A crash may take the change from any later one.</param>
    /// <param name="nodes">The nodes whose changes are staged.</param>
    public static SavedChange OfStaging(ClusterState before, params IEnumerable<NodeId> nodes) =>
        new(saved => nodes.All(node => IsRestaged(before, saved, node)));

    /// <inheritdoc cref="OfStaging" path="/param[@name='before']"/>
    public static SavedChange OfSplit(ClusterState before)
    {
        var mark = Math.Max(before.Header.SplitMark, EpochCount.First(before.Ring.Epoch)) | 1;
        return new(saved => saved.Header.SplitMark >= mark);
    }

    /// <inheritdoc cref="OfStaging" path="/param[@name='before']"/>
    /// <param name="epoch">The ring's epoch after the clear, which cancels a committed plan by a ring of its own.</param>
    public static SavedChange OfClear(ClusterState before, long epoch)
    {
        var cleared = Staging.Unstage(before);
        return new(saved => saved.Ring.Epoch >= epoch && !HasOutrunClear(before, saved, epoch)
            && saved.Header.SplitMark >= cleared.Header.SplitMark
            && (epoch > before.Ring.Epoch || cleared.Changes.All(change => HasChange(saved, change.Key, change.Value))));
    }

    /// <summary>Whether a plan with the staged changes was committed before the clear could cancel them.</summary>
    /// <inheritdoc cref="OfClear" path="/param"/>
    public static bool HasOutrunClear(ClusterState before, ClusterState after, long epoch) =>
        (before.Staged.Any() || Splitting.IsStaged(before))
        && epoch > before.Ring.Epoch && after.Ring.Epoch == epoch && after.Ring.PlanId != ulong.MaxValue;

    /// <summary>The order of a plan that waits, or the commit that has replaced it.</summary>
    /// <inheritdoc cref="OfStaging" path="/param[@name='before']"/>
    public static SavedChange OfWaitingPlan(ClusterState before) => new(saved =>
        saved.Ring.Epoch > before.Ring.Epoch || saved.LacksMoves
        || saved.Entries[EntryTag.WaitingPlan, ""].Version > before.Entries[EntryTag.WaitingPlan, ""].Version);

    /// <inheritdoc cref="OfStaging" path="/param[@name='before']"/>
    /// <param name="node">The node that accepts its losses.</param>
    public static SavedChange OfAcceptedLosses(ClusterState before, NodeId node) =>
        OfEntries(PossibleLoss.Accept(LostPartitions.Accept(before, node)), EntryTag.PossibleLoss, EntryTag.LostPartitions);

    private static SavedChange OfEntries(ClusterState changed, params EntryTag[] tags) => new(saved =>
        tags.All(tag => !changed.Entries.All(tag).Any(own => own.Entry.Follows(saved.Entries[tag, own.Name]))));

    private static bool IsRestaged(ClusterState before, ClusterState saved, NodeId node) =>
        saved.Changes.GetValueOrDefault(node) is { } change && change.BaseEpoch >= before.Ring.Epoch && !HasChange(before, node, change);

    private static bool HasChange(ClusterState state, NodeId node, StagedChange change) =>
        state.Changes.GetValueOrDefault(node) is { } known && StagedChange.Later(known, change) == known;
}
