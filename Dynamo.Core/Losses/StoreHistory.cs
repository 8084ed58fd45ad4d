using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Losses;

/// <summary>
/// Tells the cluster whether a node's durable store is its first or replaces another, and finds the causes of a
/// <see cref="PossibleLoss"/> that gossip shows.
/// </summary>
/// <param name="saved">The state with which the store was opened.</param>
internal sealed class StoreHistory(NodeId self, ClusterState saved)
{
    private bool _owesClaim = !ClaimsOf(saved).Contains(self.Name);
    private bool _isReplaced = PossibleLoss.IsReplaced(saved, self);
    private long _flaggedGeneration;

    /// <summary>Whether another store has run in the node's name since this one, which therefore lacks writes.</summary>
    /// <param name="merged">The store's first merge with a peer's state.</param>
    public bool IsSuperseded(ClusterState own, ClusterState merged) => !saved.Ring.To.IsNone
        && merged.Entries[EntryTag.StoreReplaced, self.Name].Follows(own.Entries[EntryTag.StoreReplaced, self.Name]);

    /// <summary>Call before the node begins or answers a roll call.</summary>
    public ClusterState Update(ClusterState state, StoreGaps gaps, bool hasSetAside = false)
    {
        if (state.Level < FeatureLevel.V090 || state.Ring.To.IsNone || gaps.IsUndecided) return state;
        var entries = Flag(Claim(state, gaps), gaps);
        if (hasSetAside && saved.Level < FeatureLevel.V090)
            entries = entries.WithFlag(EntryTag.SetAsideAtUpgrade, self.Name, isOn: true);
        if (entries != state.Entries) state = state with { Entries = entries };
        // Earlier releases did not record whether such stores were old at the same time.
        if (entries.All(EntryTag.SetAsideAtUpgrade).Skip(1).Any()) state = PossibleLoss.Record(state, "upgraded");
        // Only founders that boot without their volumes, and meet no other member, can pass for first stores again.
        var repeats = ClaimsOf(state).CountBy(node => node).Where(claims => claims.Value > 1).ToArray();
        return repeats.Length < 2 ? state
            : PossibleLoss.Record(state, $"founded {state.Header.FoundingId} {repeats.Sum(claims => claims.Value)}");
    }

    /// <summary>Whether two stores of the node have each passed for its first.</summary>
    public static bool WasFirstTwice(ClusterState state, NodeId node) => ClaimsOf(state).Count(name => name == node.Name) > 1;

    private static IEnumerable<string> ClaimsOf(ClusterState state) =>
        state.Entries.All(EntryTag.FirstStore).Select(claim => claim.Name.Split(' ')[0]);

    // A store from before feature level 0.9.0 claims the founding that it was opened with.
    private TaggedEntries Claim(ClusterState state, StoreGaps gaps)
    {
        var (claims, isNew) = (_owesClaim, saved.Members.IsEmpty || saved.Ring.To.IsNone);
        _owesClaim = false;
        return !claims || (isNew && !gaps.IsNewStore) ? state.Entries
            : state.Entries.WithFlag(EntryTag.FirstStore, $"{self} {(isNew ? state : saved).Header.FoundingId}", isOn: true);
    }

    // The flag's version rises even if the refill has ended since the last call.
    private TaggedEntries Flag(TaggedEntries entries, StoreGaps gaps)
    {
        if (gaps.IsReplaced && gaps.Generation != _flaggedGeneration)
        {
            (_isReplaced, _flaggedGeneration) = (true, gaps.Generation);
            entries = entries.WithFlag(EntryTag.StoreReplaced, self.Name, isOn: true);
        }
        _isReplaced &= !gaps.IsEmpty;
        return entries.WithFlag(EntryTag.StoreReplaced, self.Name, _isReplaced);
    }
}
