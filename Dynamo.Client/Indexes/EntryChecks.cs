using System.Collections.Concurrent;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Checks a lookup's entries against their records, and deletes the dead ones. Concurrent lookups share that work: once a
/// write of an entry is disproved by a record without its term, skipping it is the same as reading after its delete. Thread-safe.
/// </summary>
internal sealed class EntryChecks(DynamoClient client, IndexDefinition definition)
{
    private const int MaxQueuedDeletes = 50_000;

    // Whether an entry's record has lost the term, from the start of its check until the entry's delete has ended.
    private readonly ConcurrentDictionary<(DynamoKey, DynamoContext), Task<bool>> _verdicts = [];
    private Task _deletes = Task.CompletedTask;

    /// <param name="store">Of the lookup.</param>
    /// <param name="entries">As the lookup has read them.</param>
    /// <param name="expectsDead">Skips the cheap read, which can only confirm an entry.</param>
    /// <returns>The records that have their entries' term, perhaps with another sort key, by entry.</returns>
    public async Task<Dictionary<DynamoKey, IndexedRecord>> MatchAsync(
        IndexStore store, DynamoItem[] entries, bool expectsDead)
    {
        var matches = new Dictionary<DynamoKey, IndexedRecord>();
        foreach (var (entry, record) in expectsDead ? [] : await store.ReadRecordsAsync(entries).ConfigureAwait(false))
            if (record.Matches(entry)) matches[entry.Key] = record;
        if (matches.Count == entries.Length) return matches;
        var (own, others) = (new List<Claim>(), new List<(DynamoItem Entry, Task<bool> IsDead)>());
        foreach (var entry in entries.Where(entry => !matches.ContainsKey(entry.Key)))
        {
            var claim = new Claim(entry, new());
            var verdict = _verdicts.GetOrAdd(IdOf(entry), claim.IsDead.Task);
            if (verdict == claim.IsDead.Task) own.Add(claim);
            else others.Add((entry, verdict));
        }
        Keep(await SettleAsync(store, own).ConfigureAwait(false));
        // Another lookup may have read a live record before this one began, so those are read again.
        var areDead = await Task.WhenAll(others.Select(other => other.IsDead)).ConfigureAwait(false);
        Keep(await store.SettleRecordsAsync(others.Where((_, i) => !areDead[i]).Select(other => other.Entry))
            .ConfigureAwait(false));
        return matches;

        void Keep((DynamoItem Entry, IndexedRecord Record)[] read)
        {
            foreach (var (entry, record) in read)
                if (record.EntriesBeside(entry).Any()) matches[entry.Key] = record;
        }
    }

    private static (DynamoKey, DynamoContext) IdOf(DynamoItem entry) => (entry.Key, entry.Result.Context);

    private async Task<(DynamoItem Entry, IndexedRecord Record)[]> SettleAsync(IndexStore store, List<Claim> claims)
    {
        Dictionary<DynamoItem, IndexedRecord> dead = new(ReferenceEqualityComparer.Instance);
        try
        {
            var settled = await store.SettleRecordsAsync(claims.Select(claim => claim.Entry)).ConfigureAwait(false);
            foreach (var (entry, record) in settled)
                if (record.Disproves(entry)) dead[entry] = record;
            return settled;
        }
        finally
        {
            var deletes = dead.Count > 0 && _verdicts.Count <= MaxQueuedDeletes;
            foreach (var (entry, isDead) in claims)
            {
                if (!deletes || !dead.ContainsKey(entry)) _verdicts.TryRemove(IdOf(entry), out _);
                isDead.SetResult(dead.TryGetValue(entry, out var record) && !record.EntriesBeside(entry).Any());
            }
            if (deletes) _ = DeleteInTurnAsync(dead, store.Party);
        }
    }

    // The result does not depend on the deletes, and a later lookup or sweep repeats those that fail.
    private async Task DeleteInTurnAsync(Dictionary<DynamoItem, IndexedRecord> dead, object? party)
    {
        var done = new TaskCompletionSource();
        await Interlocked.Exchange(ref _deletes, done.Task).ConfigureAwait(false);
        await DeleteAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var entry in dead.Keys) _verdicts.TryRemove(IdOf(entry), out _);
        done.SetResult();

        async Task DeleteAsync()
        {
            var store = await IndexStore.OpenAsync(client, definition, CancellationToken.None, party).ConfigureAwait(false);
            await store.DeleteDisprovedAsync([.. dead.Select(pair => (pair.Key, pair.Value))]).ConfigureAwait(false);
        }
    }

    private sealed record Claim(DynamoItem Entry, TaskCompletionSource<bool> IsDead);
}
