using System.Runtime.CompilerServices;
using Dynamo.Client.Proxy;
using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>A term, and the bounds, direction and page size of its lookup.</summary>
internal sealed record IndexSelection(string Term, Func<DynamoQuery, DynamoQuery>? Select)
{
    /// <summary>A further condition on the records that have the term.</summary>
    public Func<IndexedRecord, bool> Filter { get; init; } = _ => true;
}

/// <summary>The lookups of one index. Thread-safe.</summary>
internal sealed class IndexReader(DynamoClient client, IndexDefinition definition)
{
    // The records that a lookup reads at once.
    private const int MaxBatchBytes = 2 << 20, MaxBatchRecords = 500;
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(20), LastPoll = TimeSpan.FromMilliseconds(250);

    private readonly EntryChecks _checks = new(client, definition);

    // The origin for which the last checkpoint that was read was complete.
    private volatile string? _completeFor;
    private volatile int _recordBytes = 64 << 10;

    /// <summary>Repeats a call while it fails because the index is incomplete.</summary>
    public static async Task<T> WhenReadyAsync<T>(
        DynamoClient client, TimeSpan deadline, Func<Task<T>> call, CancellationToken stop)
    {
        for (var pause = FirstPoll; ; pause = pause * 2 < LastPoll ? pause * 2 : LastPoll)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (DynamoUnavailableException e) when (e.Code == FailureCodes.IndexNotReady && client.Now + pause < deadline)
            {
                await client.PauseAsync(pause, stop).ConfigureAwait(false);
            }
        }
    }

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

    public async Task<IndexStatus> StatusAsync(CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var (saved, _) = await store.ReadCheckpointAsync().ConfigureAwait(false);
        return IndexStatus.Of(
            saved?.StateAt(client.WallMs) ?? IndexState.Building, saved?.KeysRead ?? 0, saved?.LagMs(client.WallMs));
    }

    /// <exception cref="DynamoUnavailableException">The index is incomplete.</exception>
    public async Task RequireCompleteAsync(IndexStore store)
    {
        var (saved, stored) = await store.ReadCheckpointAsync().ConfigureAwait(false);
        _completeFor = saved is { IsComplete: true } ? store.Origin : null;
        if (saved is { IsComplete: true }) return;
        var cause = store.WhyBlocked
            ?? (!store.State.FeedOf(definition.Bucket).IsOn ? FeedStart.NoFeed(definition.Bucket).Message
            : saved is not null ? $"its build has read {saved.KeysRead} keys so far"
            : stored.IsFound
                ? $"its entries were dropped or are from another cluster, and no rebuild has begun: {definition.HowToBuild}"
            : $"it is new or was dropped, and no build has begun: {definition.HowToBuild}");
        throw DynamoUnavailableException.IndexNotReady($"the index {definition} is incomplete: {cause}");
    }

    /// <summary>Like the page of a query, it ends early after a second, or at about 1 MiB.</summary>
    /// <inheritdoc cref="RequireCompleteAsync" path="/exception"/>
    public async Task<(List<IndexedRecord> Records, string? Next)> PageAsync(
        IndexSelection selection, string token, CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var query = store.Layout.QueryOf(selection.Term, selection.Select);
        var (page, began) = (new Page(query.PageSize(), selection.Filter), client.Now);
        // The index must be complete before the entries are read, and still be so afterwards: a drop deletes the
        // checkpoint first.
        if (_completeFor != store.Origin) await RequireCompleteAsync(store).ConfigureAwait(false);
        for (var after = token; ;)
        {
            var next = query with { Limit = DynamoClient.RequestSize(page.Room, page.Skipped) };
            (var entries, after) = await client.QueryPageAsync(next, after, store.Majority, stop).ConfigureAwait(false);
            var filling = FillAsync(store, page, entries);
            await Task.WhenAll(RequireCompleteAsync(store), filling).ConfigureAwait(false);
            if (await filling.ConfigureAwait(false) is var used && used < entries.Count)
                after = QueryToken.Of(query.LeastItem, query.Descending, entries[used - 1].Sort.Bytes.Span);
            if (after is null || page.Room == 0 || client.Now - began >= DynamoClient.PageTime)
                return (page.Records, after);
        }
    }

    /// <returns>The number of entries that the page has consumed.</returns>
    private async Task<int> FillAsync(IndexStore store, Page page, IReadOnlyList<DynamoItem> entries)
    {
        var used = 0;
        while (used < entries.Count && page.Room > 0)
        {
            DynamoItem[] batch = [.. entries.Skip(used).Take(Math.Clamp(MaxBatchBytes / _recordBytes, 1, MaxBatchRecords))];
            var matches = await _checks.MatchAsync(store, batch, expectsDead: page.Skipped > page.Records.Count)
                .ConfigureAwait(false);
            if (store.LargestRecord > 0) _recordBytes = store.LargestRecord;
            for (var i = 0; i < batch.Length && page.Room > 0; i++, used++)
                page.Add(matches.GetValueOrDefault(batch[i].Key));
        }
        return used;
    }

    private sealed class Page(int size, Func<IndexedRecord, bool> filter)
    {
        private long _bytes;

        public List<IndexedRecord> Records { get; } = [];

        public int Skipped { get; private set; }

        public int Room => _bytes >= DynamoClient.MaxPageBytes ? 0 : size - Records.Count;

        public void Add(IndexedRecord? match)
        {
            if (match is null || !filter(match))
            {
                Skipped++;
                return;
            }
            Records.Add(match);
            _bytes += ResultSize.Of(match.Change.Result);
        }
    }
}
