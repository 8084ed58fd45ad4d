using Dynamo.Core.Disasters;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Tells a node's first store, which has acknowledged nothing and so lacks nothing, from a store that replaces a lost
/// one (docs/decisions/refills.md).
/// </summary>
/// <param name="saved">The state with which the store was opened.</param>
internal sealed class NewStore(NodeId self, IStorageEngine engine, ClusterState saved)
{
    private readonly bool _wasUndecided = engine.Gaps.IsUndecided;
    private bool _isReplacement;

    /// <summary>
    /// The saved state of a store that is still undecided and has met no peer, without the node's own entry. Such a node
    /// starts as on its first day, so that founders which are restarted before they meet report no loss.
    /// </summary>
    public static ClusterState ForgetLonelyLife(ClusterState saved, IStorageEngine engine) =>
        engine.Gaps.IsUndecided && saved.Members.Count == 1 && !Completeness.KnowsMajority(saved)
            ? saved with { Members = saved.Members.Clear() } : saved;

    /// <summary>A peer knows an earlier life of this node.</summary>
    public void MetFormerLife() => _isReplacement = true;

    /// <summary>The node has yet to learn whether its store is the first.</summary>
    public bool IsUndecided => engine.Gaps.IsUndecided;

    /// <summary>Whether the store was empty at the start, replaces a lost one, and has not been refilled.</summary>
    public bool AwaitsRefill(ClusterState state) => _wasUndecided && (engine.Gaps.IsNewStore
        ? _isReplacement || StoreHistory.WasFirstTwice(state, self) : engine.Gaps is { IsReplaced: true, IsEmpty: false });

    /// <summary>Records the decision in the store. The next call repeats a write that failed.</summary>
    /// <returns>The state to adopt.</returns>
    public ClusterState Settle(ClusterState state)
    {
        var (gaps, all) = (engine.Gaps, KeyRange.All);
        if (!_wasUndecided || !gaps.IsNewStore) return state;
        if (gaps.IsUndecided && saved.Members.ContainsKey(self))
            _isReplacement |= UndecidedStores.MayHavePredecessor(saved, state, self, engine.Store);
        if (_isReplacement) _ = engine.OpenGapAsync(all.First, all.Last);
        else if (!gaps.IsUndecided) return state;
        else if (Completeness.KnowsMajority(state)) _ = engine.CloseGapAsync(all.First, all.Last, gaps.Generation);
        else if (!engine.IsVolatile) return UndecidedStores.Announce(state, self, engine.Store);
        return state;
    }
}
