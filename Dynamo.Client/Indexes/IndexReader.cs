using System.Runtime.CompilerServices;
using Dynamo.Client.Paging;
using Dynamo.Client.Proxy;
using Dynamo.Client.Syntax;
using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>A term, and the bounds, direction and page size of its lookup.</summary>
internal sealed record IndexSelection(string Term, Func<DynamoQuery, DynamoQuery>? Select)
{
    /// <summary>A further condition on the records that have the term.</summary>
    public Func<IndexedRecord, bool> Filter { get; init; } = _ => true;

    /// <inheritdoc cref="LibrarySettings.Party"/>
    public object? Party { get; init; }
}

/// <summary>One page of a lookup, and the number of entries that were read for it.</summary>
internal sealed record FoundRecords(List<IndexedRecord> Records, string? Next, long Examined);

/// <summary>The lookups of one index. Thread-safe.</summary>
internal sealed class IndexReader(DynamoClient client, IndexDefinition definition)
{
    // The records that a lookup reads at once.
    private const int MaxBatchBytes = 2 << 20, MaxBatchRecords = 500;
    private const int FirstUnreadableEntries = 20;

    private readonly EntryChecks _checks = new(client, definition);
    private readonly CoordinatorStates _states = new(client, definition.Site);

    // The origin and the fill for which the last checkpoint that was read was complete.
    private volatile string? _completeFor;
    private volatile int _recordBytes = 64 << 10;

    /// <summary>Joins pages, which a function reads by their size and token.</summary>
    public static async IAsyncEnumerable<T> AllAsync<T>(
        int? limit, Func<int, string, CancellationToken, Task<(IReadOnlyList<T>, string?)>> read,
        [EnumeratorCancellation] CancellationToken stop)
    {
        var left = limit ?? int.MaxValue;
        for (var token = ""; token is not null;)
        {
            (var matches, token) = await read(Math.Min(left, DynamoClient.ItemsPerPage), token, stop).ConfigureAwait(false);
            foreach (var match in matches) yield return match;
            if ((left -= matches.Count) == 0) break;
        }
    }

    public async Task<IndexStatus> StatusAsync(CancellationToken stop, object? party = null)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop, party).ConfigureAwait(false);
        store = store.Knowing(await client.LatestStateAsync(definition.Site, first: null, stop).ConfigureAwait(false));
        var (saved, _) = await store.ReadCheckpointAsync().ConfigureAwait(false);
        return IndexStatus.Of(
            saved?.StateAt(client.WallMs) ?? IndexState.Building, saved?.KeysRead ?? 0, saved?.LagMs(client.WallMs));
    }

    /// <exception cref="DynamoUnavailableException">The index is incomplete.</exception>
    public async Task RequireCompleteAsync(IndexStore store)
    {
        if (store.IsBuilt) return;
        var (saved, stored) = await store.ReadCheckpointAsync().ConfigureAwait(false);
        _completeFor = saved is { IsComplete: true } ? store.Epoch : null;
        if (saved is { IsComplete: true }) return;
        var cause = store.WhyBlocked ?? store.WhyFilling
            ?? (!store.State.FeedOf(definition.Bucket).IsOn ? FeedStart.NoFeed(definition.Bucket).Message
            : saved?.Fill < store.Fill ? $"its bucket was filled from elsewhere, and it has not caught up: {definition.HowToBuild}"
            : saved is not null ? $"its build has read {Plural.Keys(saved.KeysRead ?? 0)} so far"
            : stored.IsFound
                ? $"its entries were dropped or are from another cluster, and no rebuild has begun: {definition.HowToBuild}"
            : $"it is new or was dropped, and no build has begun: {definition.HowToBuild}");
        throw DynamoUnavailableException.IndexNotReady($"the index {definition} is incomplete: {cause}");
    }

    /// <summary>
    /// The index must be complete before its entries are read, and still be so afterwards: a drop changes a register and
    /// deletes the checkpoint first.
    /// </summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async ValueTask<IndexStore> OpenCompleteAsync(object? party, CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop, party).ConfigureAwait(false);
        if (!store.IsBuilt && _completeFor != store.Epoch) await RequireCompleteAsync(store).ConfigureAwait(false);
        return store;
    }

    /// <summary>Like the page of a query, it ends early after a second, or at about 1 MiB.</summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async Task<FoundRecords> PageAsync(
        IndexStore store, IndexSelection selection, string token, CancellationToken stop)
    {
        var query = store.Layout.QueryOf(selection.Term, selection.Select);
        var page = new LookupPage(query, token, selection.Filter);
        var (seen, examined) = (new HashSet<DynamoKey>(), 0L);
        var (after, isTorn) = await ScanAsync(token).ConfigureAwait(false);
        // Between two requests, an entry may have moved from ahead of the scan to behind it.
        if (isTorn && token == "" && after is null && definition.MayHaveSortKeys)
            await ScanAsync(token).ConfigureAwait(false);
        var (records, next, deferred) = page.End(after);
        if (!await TryAddAsync(store, deferred.Where(placed => !seen.Contains(placed.Entry))).ConfigureAwait(false))
            records.AddRange(deferred.Take(query.PageSize() - records.Count).Select(placed => placed.Record));
        return new(records, next, examined);

        async Task<(string? After, bool IsTorn)> ScanAsync(string from)
        {
            var began = client.Now;
            for (var isFirst = true; ; isFirst = false)
            {
                var request = query with { Limit = DynamoClient.RequestSize(Math.Max(1, page.Room), page.Skipped) };
                var read = await client.QueryPageAsync(request, from, store.Majority, stop).ConfigureAwait(false);
                examined += read.Examined;
                DynamoItem[] entries = [.. read.Items.Where(entry => !seen.Contains(entry.Key))];
                var filling = FillAsync(store, page, entries);
                await Task.WhenAll(ConfirmAsync(store, read, stop), filling).ConfigureAwait(false);
                var used = await filling.ConfigureAwait(false);
                seen.UnionWith(entries.Take(used).Select(entry => entry.Key));
                var rest = used > 0 && used < entries.Length
                    ? QueryToken.Of(query.LeastItem, query.Descending, entries[used - 1].Sort.Bytes.Span) : read.Next;
                if (rest is null || page.Room == 0 || client.Now - began >= DynamoClient.PageTime)
                    return (rest, read.IsTorn || !isFirst);
                from = rest;
            }
        }
    }

    /// <summary>Finds a record that still has one of the entries, and that the caller looks for; null: there is none.</summary>
    /// <param name="store">Of the lookup.</param>
    /// <param name="entries">Selects entries of unreadable records.</param>
    /// <param name="isWanted">Judges each such record.</param>
    /// <param name="stop">Cancels the search.</param>
    public async Task<IndexedRecord?> FindUnreadableAsync(
        IndexStore store, DynamoQuery entries, Func<IndexedRecord, bool> isWanted, CancellationToken stop)
    {
        var query = entries with { Limit = FirstUnreadableEntries };
        for (var token = ""; token is not null;)
        {
            var page = await client.QueryPageAsync(query, token, store.Majority, stop).ConfigureAwait(false);
            var matches = await _checks.MatchAsync(store, [.. page.Items], expectsDead: false).ConfigureAwait(false);
            if (matches.Values.FirstOrDefault(isWanted) is { } record) return record;
            token = page.Next;
            query = query with { Limit = BatchSize(store.LargestRecord) };
        }
        return null;
    }

    private static int BatchSize(int recordBytes) => Math.Clamp(MaxBatchBytes / Math.Max(1, recordBytes), 1, MaxBatchRecords);

    // The coordinator may know of a fill or a drop that the client's directory lacks.
    private async Task ConfirmAsync(IndexStore store, QueryPage entries, CancellationToken stop)
    {
        var (node, hash) = entries.ServedBy;
        var known = hash == store.StateHash ? store : store.Knowing(await _states.GetAsync(node, hash, stop).ConfigureAwait(false));
        await RequireCompleteAsync(known).ConfigureAwait(false);
        if (known != store && known.Epoch != store.Epoch)
            throw DynamoUnavailableException.IndexNotReady($"the index {definition} was rebuilt or filled during the lookup");
    }

    /// <summary>Writes the entries of records that have moved ahead of a page, so that a later page meets them.</summary>
    /// <returns>False: the caller may not write.</returns>
    private static async Task<bool> TryAddAsync(IndexStore store, IEnumerable<LookupPage.Placed> moved)
    {
        try
        {
            await store.AddAsync(moved.Select(placed => (placed.Entry, placed.Record.Change.Key))).ConfigureAwait(false);
            return true;
        }
        catch (DynamoException e) when (e.Code == FailureCodes.Forbidden)
        {
            return false;
        }
    }

    /// <returns>The number of entries that the page has consumed.</returns>
    private async Task<int> FillAsync(IndexStore store, LookupPage page, IReadOnlyList<DynamoItem> entries)
    {
        var used = 0;
        while (used < entries.Count && page.Room > 0)
        {
            DynamoItem[] batch = [.. entries.Skip(used).Take(BatchSize(_recordBytes))];
            var matches = await _checks.MatchAsync(store, batch, expectsDead: page.IsMostlyDead)
                .ConfigureAwait(false);
            if (store.LargestRecord > 0) _recordBytes = store.LargestRecord;
            for (var i = 0; i < batch.Length && page.Room > 0; i++, used++)
                page.Add(batch[i], matches.GetValueOrDefault(batch[i].Key));
        }
        return used;
    }
}
