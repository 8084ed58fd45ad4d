using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Keeps lookups from reading an index that is behind. Lookups refresh a copy of its checkpoint in the background, and wait
/// for that only if the copy does not prove the index current. Thread-safe.
/// </summary>
internal sealed class IndexFreshness(DynamoClient client, IndexDefinition index)
{
    // An idle index's checkpoint is up to 20 seconds old, so under steady lookups its copy never looks behind.
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private Task _refresh = Task.CompletedTask;
    private Reading? _last;

    // The start of this client's latest catch-up, which the saved checkpoint may not show yet.
    private long? _ownCatchUpMs;

    /// <summary>Returns at once if the index is current, and otherwise after a catch-up.</summary>
    /// <param name="catchUp">Null: the lookup allows a stale result.</param>
    /// <param name="party">On whose behalf the checkpoint is read.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <returns>The lookup may be stale: the index is left behind, or its state cannot be read.</returns>
    /// <exception cref="DynamoUnavailableException">The catch-up has failed.</exception>
    public async Task<bool> PrepareLookupAsync(Func<Task>? catchUp, object? party, CancellationToken stop)
    {
        var state = await StateAsync(party, stop).ConfigureAwait(false);
        if (state != IndexState.Behind) return state is null;
        if (catchUp is null) return true;
        try
        {
            await CatchUpAsync(catchUp).ConfigureAwait(false);
            return false;
        }
        catch (DynamoException e)
        {
            throw DynamoUnavailableException.IndexNotReady(
                $"the index {index} is behind, and its catch-up has failed ({e.Message}): try again, or use allow-stale");
        }
    }

    /// <summary>Runs a catch-up, after which the index counts as current.</summary>
    public async Task CatchUpAsync(Func<Task> catchUp)
    {
        var beganMs = client.WallMs;
        await catchUp().ConfigureAwait(false);
        lock (_lock) _ownCatchUpMs = Math.Max(_ownCatchUpMs ?? beganMs, beganMs);
    }

    /// <returns>Null: the checkpoint cannot be read.</returns>
    private async Task<IndexState?> StateAsync(object? party, CancellationToken stop)
    {
        var refresh = RefreshIfDue(party);
        lock (_lock)
        {
            if (KnownState() == IndexState.Current) return IndexState.Current;
            // A read that has just failed may take its whole timeout again. An older failure says nothing about now.
            if (_last is { State: null } && client.Now - _last.At < RefreshInterval + client.Timeout) return null;
        }
        await refresh.WaitAsync(stop).ConfigureAwait(false);
        lock (_lock) return KnownState();
    }

    private IndexState? KnownState()
    {
        var nowMs = client.WallMs;
        if (_ownCatchUpMs is { } own && IndexCheckpoint.IsRecent(own, nowMs)) return IndexState.Current;
        if (_last?.State != IndexState.Current) return _last?.State;
        return _last.Checkpoint!.StateAt(nowMs);
    }

    private Task RefreshIfDue(object? party)
    {
        var done = new TaskCompletionSource();
        lock (_lock)
        {
            if (!_refresh.IsCompleted || !IsRefreshDue()) return _refresh;
            _refresh = done.Task;
        }
        _ = RefreshAsync(party, done);
        return done.Task;
    }

    private bool IsRefreshDue()
    {
        if (_last is null || client.Now - _last.At >= RefreshInterval) return true;
        // Only the copy has aged, and the saved checkpoint may be newer.
        return _last.State == IndexState.Current && KnownState() == IndexState.Behind;
    }

    private async Task RefreshAsync(object? party, TaskCompletionSource done)
    {
        try
        {
            var reading = await ReadAsync(party).ConfigureAwait(false);
            lock (_lock) _last = reading;
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<Reading> ReadAsync(object? party)
    {
        try
        {
            var store = await IndexStore.OpenAsync(client, index, CancellationToken.None, party).ConfigureAwait(false);
            var (saved, _) = await store.ReadCheckpointAsync().ConfigureAwait(false);
            return new(client.Now, saved?.StateAt(client.WallMs) ?? IndexState.Building, saved);
        }
        catch (Exception e) when (e is DynamoException or ObjectDisposedException)
        {
            return new(client.Now, State: null, Checkpoint: null);
        }
    }

    /// <param name="At">When the read ended.</param>
    /// <param name="State">The index's state at that time; null: the read has failed.</param>
    /// <param name="Checkpoint">Null: none was read.</param>
    private sealed record Reading(TimeSpan At, IndexState? State, IndexCheckpoint? Checkpoint);
}
