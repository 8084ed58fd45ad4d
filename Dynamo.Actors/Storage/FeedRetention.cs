using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Storage;

/// <summary>Sent by the feed keeper at each step, while there are feeds.</summary>
internal sealed record FeedsAged(ImmutableDictionary<string, FeedAges> Ages);

/// <summary>An actor's knowledge of the tombstones that this node retains for feeds. In doubt, it retains all.</summary>
internal sealed class FeedRetention(IStorageEngine engine)
{
    private ClusterState _state = ClusterState.Empty;
    private ImmutableDictionary<string, FeedAges> _ages = ImmutableDictionary<string, FeedAges>.Empty;

    public void Use(ClusterState state) => _state = state;

    public void Use(FeedsAged aged) => _ages = aged.Ages;

    /// <returns>Null: the ages are not known yet.</returns>
    public FeedAges? AgesOf(string bucket) => _ages.GetValueOrDefault(bucket);

    /// <summary>The last commit whose tombstones may go; null: the bucket has no feed.</summary>
    public long? ReleasedUpTo(string bucket) =>
        _state.FeedOf(bucket).IsOn || engine.Feeds.All.ContainsKey(bucket) ? AgesOf(bucket)?.Reapable ?? 0 : null;

    /// <param name="key">The store has a record of it.</param>
    public bool Retains(StorageKey key)
    {
        if (ReleasedUpTo(key.Bucket) is not { } released) return false;
        try
        {
            return engine.Feeds.CommitOf(key) is var commit && (commit == 0 || commit > released);
        }
        catch (StoreException)
        {
            return true;
        }
    }
}
