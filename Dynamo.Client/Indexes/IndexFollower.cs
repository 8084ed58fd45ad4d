using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Adds the entries of each event, and then saves a checkpoint. It deletes an entry only as a sweep does, so followers need
/// no coordination: a late one only adds entries that lookups ignore, and every checkpoint is a valid place to resume.
/// </summary>
internal sealed class IndexFollower(DynamoClient client, IndexDefinition definition, IndexHost host)
{
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StandbyPatience = TimeSpan.FromSeconds(5);

    private readonly RecentEntries _recent = new(host);
    private long _untracked;

    /// <summary>The position that was last reached or read; null: unknown.</summary>
    public IndexCheckpoint? Position { get; private set; }

    /// <summary>
    /// The changes that may have left dead entries, because the record's former state was not remembered.
    /// </summary>
    public long Untracked => Volatile.Read(ref _untracked);

    /// <summary>The complete index was behind by more than the feed's retention, so a sweep is due. The sweeper resets this.</summary>
    public bool MayLackDeletes { get; set; }

    /// <summary>
    /// Follows the feed from the checkpoint, or from the beginning if there is none or its cursor has expired.
    /// </summary>
    /// <param name="applied">Called after each page; null: the first caught-up page ends the call.</param>
    /// <param name="stop">Ends the call.</param>
    public async Task FollowAsync(Action<FeedPage>? applied, CancellationToken stop)
    {
        for (var expired = ""; ;)
        {
            var (start, saved) = await ResumeAsync(stop).ConfigureAwait(false);
            if (start.Cursor == expired) start = start with { Cursor = DynamoWatch.Beginning };
            try
            {
                if (await TryFollowAsync(start, saved, applied, stop).ConfigureAwait(false)) return;
            }
            catch (DynamoException e)
                when (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor && start.Cursor != DynamoWatch.Beginning)
            {
                host.CannotResume(e.Message);
                expired = start.Cursor;
            }
        }
    }

    // A standby leaves the build to the other follower for as long as that makes progress.
    private async Task<(IndexCheckpoint Start, IndexCheckpoint? Saved)> ResumeAsync(CancellationToken stop)
    {
        for (var movedAt = client.Now; ; await client.PauseAsync(SaveInterval, stop).ConfigureAwait(false))
        {
            var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
            var (saved, _) = await store.ReadCheckpointAsync().ConfigureAwait(false);
            var start = (saved ?? new(DynamoWatch.Beginning, null, KeysRead: 0)) with { Origin = store.Origin, Fill = store.Fill };
            if (start.KeysRead != Position?.KeysRead) movedAt = client.Now;
            Position = start;
            if (definition.IsRetiredIn(store.State))
                throw DynamoUnavailableException.IndexNotReady($"the index {definition} has been changed or dropped");
            if (store.WhyBlocked is { } reason)
                throw DynamoUnavailableException.IndexNotReady($"index {definition}: {reason}");
            if (start.IsComplete || !host.IsStandby || client.Now - movedAt >= StandbyPatience) return (start, saved);
        }
    }

    /// <returns>False: the position is no longer valid.</returns>
    private async Task<bool> TryFollowAsync(
        IndexCheckpoint at, IndexCheckpoint? basis, Action<FeedPage>? applied, CancellationToken stop)
    {
        var watch = new DynamoWatch(definition.Bucket)
        {
            From = at.Cursor,
            NeedsDeletes = false,
            InSite = definition.Site,
        };
        watch = watch with
        {
            MaxRemembered = (int)Math.Min(watch.MaxRemembered, host.MemoryBytes / DynamoWatch.BytesPerRemembered)
        };
        var (savedAt, lost) = (client.Now, new PruneQueue());
        var wasComplete = at.IsComplete;
        var pages = new FeedPages(client, watch, stop);
        await using var _ = pages.ConfigureAwait(false);
        while (true)
        {
            var page = await pages.NextAsync().ConfigureAwait(false);
            var (store, began) = (await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false), client.Now);
            if (store.Origin != at.Origin || store.Fill != at.Fill) return false;
            if (applied is null && store.WhyFilling is { } reason)
                throw DynamoUnavailableException.IndexNotReady($"the index {definition} is incomplete: {reason}");
            if (page is null) continue;
            if (page.MayLackDeletes && wasComplete) (MayLackDeletes, wasComplete) = (true, false);
            if (!at.IsComplete) store.Share = host.Share;
            await AddAsync(store, page, lost, at.IsComplete).ConfigureAwait(false);
            var isLast = page.IsCaughtUp && applied is null;
            await lost.PumpAsync(store, drains: isLast).ConfigureAwait(false);
            at = at.After(page.Cursor, page.Changes.Count, page.IsCaughtUp && store.WhyFilling is null, client.WallMs);
            if (isLast || at.IsComplete != basis?.IsComplete || client.Now - savedAt >= SaveInterval)
            {
                if (!await SaveAsync(store, at, basis).ConfigureAwait(false)) return false;
                (basis, savedAt) = (at, client.Now);
            }
            Position = at;
            applied?.Invoke(page);
            if (isLast) return true;
            if (!at.IsComplete) await host.YieldAsync(client, began, stop).ConfigureAwait(false);
        }
    }

    private async Task AddAsync(IndexStore store, FeedPage page, PruneQueue lost, bool isComplete)
    {
        IndexedRecord[] records = [.. page.Changes.Select(change => definition.Apply(store.Layout, change))];
        await store.AddAsync(records.SelectMany(record => record.Entries, (record, entry) => (entry, record.Change.Key)))
            .ConfigureAwait(false);
        foreach (var record in records)
        {
            if (record.Failure is { } reason) host.CannotRead(record.Change.Key, reason);
            if (_recent.Replace(record) is { } entries) lost.Add(entries);
            else if (isComplete) Interlocked.Increment(ref _untracked);
        }
    }

    /// <returns>False: see <see cref="IndexCheckpoint.Invalidates"/>.</returns>
    private static async Task<bool> SaveAsync(IndexStore store, IndexCheckpoint at, IndexCheckpoint? basis)
    {
        // Lookups wait for the end of a build.
        if (at.IsComplete != basis?.IsComplete) return await store.RetryAsync(TrySaveAsync).ConfigureAwait(false);
        try
        {
            return await TrySaveAsync().ConfigureAwait(false);
        }
        catch (DynamoException)
        {
            // A cursor that is not saved only repeats work.
            return true;
        }

        async Task<bool> TrySaveAsync()
        {
            var (stored, got) = await store.ReadCheckpointAsync().ConfigureAwait(false);
            if (IndexCheckpoint.Invalidates(stored, basis)) return false;
            await store.SaveAsync(at, got.Context).ConfigureAwait(false);
            return true;
        }
    }
}
