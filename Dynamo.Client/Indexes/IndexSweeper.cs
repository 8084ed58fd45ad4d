namespace Dynamo.Client.Indexes;

/// <summary>Walks all entries of an index, to delete those that no lookup comes across.</summary>
internal sealed class IndexSweeper<T>(DynamoClient client, IndexDefinition<T> definition, CancellationToken stop)
{
    // Bounds the records that are in memory at once.
    private const int PageEntries = 200;
    private static readonly TimeSpan MarkerPoll = TimeSpan.FromMinutes(1);

    // The page at which a sweep that has failed resumes; null: none is running.
    private string? _token;

    /// <summary>Waits a little, and sweeps unless some instance has begun a sweep within the interval.</summary>
    public async Task SweepIfDueAsync()
    {
        var interval = definition.Options.SweepInterval;
        await client.PauseAsync(interval < MarkerPoll ? interval : MarkerPoll, stop).ConfigureAwait(false);
        var store = await IndexStore<T>.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var isDue = _token is not null || (await client.TryPutIfAbsentAsync(
            store.Layout.SweepMarker, "begun"u8.ToArray(), store.Majority with { Ttl = interval }, stop).ConfigureAwait(false)).IsDone;
        if (isDue) await SweepAsync().ConfigureAwait(false);
    }

    public Task<IndexSweep> SweepAsync() => DeleteAsync(async (store, entries) =>
        [.. from pair in await store.SettleRecordsAsync(entries).ConfigureAwait(false)
            where pair.Record.Disproves(pair.Entry)
            select pair.Entry]);

    public async Task DropAsync()
    {
        // The cursor goes first, so that a drop that is interrupted leads to a rebuild.
        var store = await IndexStore<T>.OpenAsync(client, definition, stop).ConfigureAwait(false);
        await client.RemoveAsync(store.Layout.Cursor, store.Majority, stop).ConfigureAwait(false);
        await DeleteAsync((_, entries) => Task.FromResult(entries)).ConfigureAwait(false);
    }

    private async Task<IndexSweep> DeleteAsync(Func<IndexStore<T>, List<DynamoItem>, Task<List<DynamoItem>>> choose)
    {
        var sweep = new IndexSweep(0, 0);
        for (_token ??= ""; _token is not null;)
        {
            var store = await IndexStore<T>.OpenAsync(client, definition, stop).ConfigureAwait(false);
            var page = await client.ListPageAsync(store.Layout.Bucket, store.Layout.Prefix, _token, PageEntries, store.Majority, stop)
                .ConfigureAwait(false);
            var entries = await store.GetAsync(page.Keys.Where(key => key.Sort is not null)).ConfigureAwait(false);
            entries.RemoveAll(entry => !entry.Result.IsFound);
            var chosen = await choose(store, entries).ConfigureAwait(false);
            await store.DeleteAsync(chosen).ConfigureAwait(false);
            (sweep, _token) = (new(sweep.Kept + entries.Count - chosen.Count, sweep.Deleted + chosen.Count), page.Next);
        }
        return sweep;
    }
}
