using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>A follower's work from one resume on: it adds the entries of each page, and then saves a checkpoint.</summary>
/// <param name="follower">The owner.</param>
/// <param name="start">The position to resume at.</param>
/// <param name="basis">The stored checkpoint; null: there is none.</param>
/// <param name="stop">Ends the session.</param>
internal sealed class FollowerSession(IndexFollower follower, IndexCheckpoint start, IndexCheckpoint? basis, CancellationToken stop)
{
    // A build that is resumed repeats about a second of its predecessor's work.
    private static readonly TimeSpan RepeatedWork = TimeSpan.FromSeconds(3);

    private readonly DynamoClient _client = follower.Client;
    private readonly PruneQueue _lost = new();
    private readonly TimeSpan _began = follower.Client.Now;
    private TimeSpan _savedAt = follower.Client.Now;
    private IndexCheckpoint? _basis = basis;
    private bool _hasChanges;
    private bool _wasFilling;
    private bool _notesMissedDeletes = start.IsComplete;

    public IndexCheckpoint At { get; private set; } = start;

    /// <summary>No follower has written any of the entries yet.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The session ends with its first caught-up page, which it saves.</summary>
    public bool UntilCaughtUp { get; init; }

    /// <summary>Called after each page.</summary>
    public Action<FeedPage>? Applied { get; init; }

    /// <summary>The index is complete, and the session has had a caught-up page.</summary>
    public bool HasCaughtUp { get; private set; }

    public AskedRounds Rounds => follower.Rounds;

    public DynamoWatch Watch
    {
        get
        {
            var watch = new DynamoWatch(follower.Definition.Bucket)
            {
                From = At.Cursor,
                NeedsDeletes = false,
                InSite = follower.Definition.Site,
                Slices = follower.Slices,
            };
            var affordable = follower.Host.MemoryBytes / DynamoWatch.BytesPerRemembered;
            return watch with { MaxRemembered = (int)Math.Min(watch.MaxRemembered, affordable) };
        }
    }

    /// <param name="page">Null: only the position is checked.</param>
    /// <returns>False: the position is no longer valid.</returns>
    public async Task<bool> TryApplyAsync(FeedPage? page)
    {
        stop.ThrowIfCancellationRequested();
        var store = await IndexStore.OpenAsync(_client, follower.Definition, stop).ConfigureAwait(false);
        if (store.Origin != At.Origin || store.Fill != At.Fill) return false;
        // The end of a lease changes no register, and an idle feed's next round is seconds away.
        if (_wasFilling && store.WhyFilling is null) return false;
        _wasFilling = store.WhyFilling is not null;
        if (follower.Slices is not null && store.Built.Version != At.Build)
        {
            // The register only confirms the build that this owner has finished.
            if (!At.IsComplete || !store.IsBuilt) return false;
            follower.Position = At = At with { Build = store.Built.Version };
        }
        if (UntilCaughtUp && store.WhyFilling is { } reason)
            throw DynamoUnavailableException.IndexNotReady($"the index {follower.Definition} is incomplete: {reason}");
        if (page is null) return true;

        var began = _client.Now;
        var isCaughtUp = page.IsCaughtUp && store.WhyFilling is null;
        await WriteAsync(store, page, drains: isCaughtUp && UntilCaughtUp).ConfigureAwait(false);
        // Each owner estimates the progress of the whole build.
        var keys = page.Changes.Count * SliceSet.Total / (follower.Slices ?? SliceSet.All).Count;
        At = At.After(page.Cursor, keys, isCaughtUp, _client.WallMs);
        HasCaughtUp |= isCaughtUp;
        _hasChanges |= page.Changes.Count > 0;
        if (follower.Slices is null && IsSaveDue() && !await TrySaveAsync(store).ConfigureAwait(false)) return false;
        follower.Position = At;
        if (isCaughtUp) Rounds.CaughtUp();
        Applied?.Invoke(page);
        if (!At.IsComplete) await follower.Host.YieldAsync(_client, began, stop).ConfigureAwait(false);
        return true;
    }

    private async Task WriteAsync(IndexStore store, FeedPage page, bool drains)
    {
        if (page.MayLackDeletes && _notesMissedDeletes) follower.Writer.NoteMissedDeletes();
        _notesMissedDeletes &= !page.MayLackDeletes;
        if (!At.IsComplete) store.Share = follower.Host.Share;
        var mayRepeat = At.IsComplete ? !HasCaughtUp : !IsFirst && _client.Now - _began < RepeatedWork;
        _lost.Add(await follower.Writer.WriteAsync(store, page.Changes, !At.IsComplete, mayRepeat).ConfigureAwait(false));
        await _lost.PumpAsync(store, drains).ConfigureAwait(false);
    }

    // A checkpoint that says "behind" is corrected at once.
    private bool IsSaveDue() => (UntilCaughtUp && HasCaughtUp) || At.StateAt(_client.WallMs) != _basis?.StateAt(_client.WallMs)
        || _client.Now - _savedAt >= IndexCheckpoint.SaveInterval(_hasChanges || !HasCaughtUp);

    /// <returns>False: see <see cref="IndexCheckpoint.Invalidates"/>.</returns>
    private async Task<bool> TrySaveAsync(IndexStore store)
    {
        // Lookups wait for the end of a build. Any other cursor that is not saved only repeats work.
        var isNeeded = At.IsComplete != _basis?.IsComplete;
        try
        {
            if (!await (isNeeded ? store.RetryAsync(AttemptAsync) : AttemptAsync()).ConfigureAwait(false)) return false;
            (_basis, _savedAt, _hasChanges) = (At, _client.Now, false);
        }
        catch (DynamoException) when (!isNeeded)
        {
            (_basis, _savedAt, _hasChanges) = (At, _client.Now, true);
        }
        return true;

        async Task<bool> AttemptAsync()
        {
            var (stored, got) = await store.ReadCheckpointAsync().ConfigureAwait(false);
            if (IndexCheckpoint.Invalidates(stored, _basis)) return false;
            await store.SaveAsync(At, got.Context).ConfigureAwait(false);
            return true;
        }
    }
}
