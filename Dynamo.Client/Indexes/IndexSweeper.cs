using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>Walks all entries of an index, to delete those that no follower or lookup comes across.</summary>
internal sealed class IndexSweeper(DynamoClient client, IndexDefinition definition, IndexHost host, CancellationToken stop)
{
    private const int PageEntries = 200;
    private const int MinChangesForEarlySweep = 5000;
    private static readonly TimeSpan MarkerPoll = TimeSpan.FromSeconds(10);

    // The page at which a sweep that has failed resumes; null: none is running.
    private string? _token;

    // The marker of the last sweep by any instance, and the follower's untracked changes at that time.
    private (DynamoContext Marker, long Untracked) _last;
    private long _kept;
    private long _builtKeys;

    /// <summary>
    /// Waits a little, and sweeps unless some instance has begun a sweep within the interval. It sweeps early once half of the
    /// entries may be dead, which adds a constant cost to each change.
    /// </summary>
    /// <param name="progress">The follower's position, if it has one, and its <see cref="EntryWriter.Untracked"/> changes.</param>
    public async Task SweepIfDueAsync(Func<(IndexCheckpoint? Position, long Untracked)> progress)
    {
        await client.PauseAsync(definition.SweepInterval < MarkerPoll ? definition.SweepInterval : MarkerPoll, stop)
            .ConfigureAwait(false);
        var (position, untracked) = progress();
        if (position is null) return;
        if (!position.IsComplete)
        {
            _builtKeys = position.KeysRead ?? 0;
            return;
        }

        // A large build counts as a sweep, which would read every record again to find next to no dead entry.
        var isDue = _token is not null || await TryClaimAsync(untracked).ConfigureAwait(false);
        if (_builtKeys >= MinChangesForEarlySweep) (_kept, _builtKeys) = (_builtKeys, 0);
        else if (isDue) _kept = (await SweepAsync().ConfigureAwait(false)).Kept;
    }

    public Task<IndexSweep> SweepAsync() =>
        WalkAsync(layout => layout.Prefix, (store, keys) => store.PruneAsync(keys.Where(key => key.Sort is not null)));

    public async Task DropAsync()
    {
        // The checkpoint goes first, so that an interrupted drop leads to a rebuild, and last, in case a follower still
        // ran.
        var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
        await client.RemoveAsync(store.Layout.Cursor, store.Majority, stop).ConfigureAwait(false);
        await WalkAsync(layout => layout.Prefix, DeleteAsync).ConfigureAwait(false);
        await client.RemoveAsync(store.Layout.Cursor, store.Majority, stop).ConfigureAwait(false);
    }

    /// <summary>Deletes the earlier generations of a declared index.</summary>
    public Task DropRetiredAsync(IndexGeneration current) => WalkAsync(layout => layout.GenerationsPrefix, async (store, keys) =>
    {
        var retired =
            keys.GroupBy(key => IndexBucket.LabelOf(key.ToStorageKey())).Where(of => current.Retires(of.Key)).ToArray();
        // A client that has not heard of the change must not take the rest for a complete index.
        await DeleteAsync(store, retired.Select(of => store.Layout.OfVersion(of.Key).Cursor)).ConfigureAwait(false);
        return await DeleteAsync(store, retired.SelectMany(of => of)).ConfigureAwait(false);
    });

    private static async Task<IndexSweep> DeleteAsync(IndexStore store, IEnumerable<DynamoKey> keys)
    {
        var found = await store.GetAsync(keys).ConfigureAwait(false);
        await store.DeleteAsync(found).ConfigureAwait(false);
        return new(0, found.Count);
    }

    private async Task<bool> TryClaimAsync(long untracked)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var marker = await client.GetAsync(store.Layout.SweepMarker, store.Majority, stop).ConfigureAwait(false);
        if (marker.Context != _last.Marker) _last = (marker.Context, _last.Marker.IsNone ? 0 : untracked);
        if (marker.IsFound && untracked - _last.Untracked < Math.Max(MinChangesForEarlySweep, _kept)) return false;
        // The follower's position may be from a cluster that has been replaced by an empty one.
        if ((await store.ReadCheckpointAsync().ConfigureAwait(false)).Checkpoint is null) return false;
        var claim = await client.TryPutIfUnchangedAsync(
            store.Layout.SweepMarker, "begun"u8.ToArray(), marker.Context,
            store.Majority with { Ttl = definition.SweepInterval }, stop)
            .ConfigureAwait(false);
        if (claim.IsDone) _last = (claim.Value.Context, untracked);
        return claim.IsDone;
    }

    private async Task<IndexSweep> WalkAsync(
        Func<IndexLayout, ReadOnlyMemory<byte>> prefixOf, Func<IndexStore, IEnumerable<DynamoKey>, Task<IndexSweep>> visit)
    {
        var sweep = new IndexSweep(0, 0);
        for (_token ??= ""; _token is not null;)
        {
            var (store, began) = (await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false), client.Now);
            store.Share = host.Share;
            var page = await client.ListPageAsync(
                store.Layout.Bucket, prefixOf(store.Layout), _token, PageEntries, store.Majority, stop)
                .ConfigureAwait(false);
            var (kept, deleted) = await visit(store, page.Keys).ConfigureAwait(false);
            (sweep, _token) = (new(sweep.Kept + kept, sweep.Deleted + deleted), page.Next);
            await host.YieldAsync(client, began, stop).ConfigureAwait(false);
        }
        return sweep;
    }
}
