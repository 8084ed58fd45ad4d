using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Tells a node's first store, which has acknowledged nothing and so lacks nothing, from a store that replaces a lost
/// one (docs/decisions/refills.md).
/// </summary>
/// <param name="isRestart">The store has a cluster state, so gossip can no longer tell the two apart.</param>
internal sealed class NewStore(IStorageEngine engine, bool isRestart)
{
    private readonly bool _wasUndecided = engine.Gaps.IsUndecided;
    private bool _isReplacement = isRestart;

    /// <summary>
    /// The saved state of a store that is still undecided and has met no peer, without the node's own entry. Such a node
    /// starts as on its first day, so that founders which are restarted before they meet report no loss.
    /// </summary>
    public static ClusterState ForgetLonelyLife(ClusterState saved, IStorageEngine engine) =>
        engine.Gaps.IsUndecided && saved.Members.Count == 1 && !Completeness.KnowsMajority(saved)
            ? saved with { Members = saved.Members.Clear() } : saved;

    /// <summary>A peer knows an earlier life of this node.</summary>
    public void MetFormerLife() => _isReplacement = true;

    /// <summary>Records the decision in the store. The next call repeats a write that failed.</summary>
    public void Settle(ClusterState state)
    {
        var (gaps, all) = (engine.Gaps, KeyRange.All);
        if (!_wasUndecided || !gaps.IsNewStore) return;
        if (_isReplacement) _ = engine.OpenGapAsync(all.First, all.Last);
        else if (!gaps.IsEmpty && Completeness.KnowsMajority(state)) _ = engine.CloseGapAsync(all.First, all.Last, gaps.Generation);
    }
}
