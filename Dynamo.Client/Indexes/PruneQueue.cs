namespace Dynamo.Client.Indexes;

/// <summary>Prunes entries beside one follower's loop, so that new entries do not wait for deletes.</summary>
internal sealed class PruneQueue
{
    private const int MaxWaiting = 2000;

    private List<DynamoKey> _waiting = [];
    private Task _running = Task.CompletedTask;

    public void Add(IEnumerable<DynamoKey> entries) => _waiting.AddRange(entries);

    /// <summary>
    /// Starts on the waiting entries, unless earlier ones are in progress. A long queue holds the caller up.
    /// </summary>
    public async Task PumpAsync(IndexStore store, bool drains)
    {
        if (!_running.IsCompleted && !drains && _waiting.Count < MaxWaiting) return;
        await _running.ConfigureAwait(false);
        if (_waiting.Count > 0) (_running, _waiting) = (TryAsync(store.PruneAsync(_waiting.Distinct())), []);
        if (drains) await _running.ConfigureAwait(false);
    }

    // A lookup or a sweep deletes the entries that are left.
    private static async Task TryAsync(Task prune) => await prune.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
