using Dynamo.Core.Buckets;
using Dynamo.Core.Quorum;

namespace Dynamo.Client.Indexes;

/// <summary>Reads and writes the entries of an index, by majorities of their primaries (docs/decisions/indexes.md).</summary>
internal sealed class IndexStore<T>
{
    private const int MaxAttempts = 4;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);
    private static readonly RequestSettings Fresh = new() { AllowStale = false, IsBulk = true, StaysInFirstSite = true };

    private readonly DynamoClient _client;
    private readonly IndexDefinition<T> _definition;
    private readonly CancellationToken _stop;

    private IndexStore(DynamoClient client, IndexDefinition<T> definition, IndexLayout layout, int n, CancellationToken stop)
    {
        var majority = QuorumGroup.Majority(n);
        (_client, _definition, _stop, Layout) = (client, definition, stop, layout);
        Majority = Fresh with { R = majority, PR = majority, W = majority, PW = majority, Ttl = TimeSpan.Zero };
    }

    public IndexLayout Layout { get; }

    public RequestSettings Majority { get; }

    /// <summary>Open one for each page, since N may change.</summary>
    /// <exception cref="DynamoBadRequestException">The bucket of the entries drops concurrent writes.</exception>
    public static async ValueTask<IndexStore<T>> OpenAsync(
        DynamoClient client, IndexDefinition<T> definition, CancellationToken stop)
    {
        var site = await client.FirstSiteAsync(stop).ConfigureAwait(false);
        var layout = new IndexLayout(site.ClusterName, definition.Bucket.Name, definition.Name, definition.Options.Version);
        var options = site.State.OptionsOf(layout.Bucket, site.Defaults);
        if (options.Conflicts != ConflictMode.Siblings)
        {
            throw new DynamoBadRequestException(
                $"indexes need siblings: run 'dynamo admin bucket {layout.Bucket} --conflicts siblings'");
        }
        var nodes = site.State.Ring.To.IsNone ? int.MaxValue : site.State.Ring.To.Nodes.Count;
        return new(client, definition, layout, Math.Min(options.Quorum.N, nodes), stop);
    }

    /// <summary>Also rewrites the entries that exist: the new write survives the deletes of those who read the old one.</summary>
    public Task AddAsync(IEnumerable<(DynamoKey Entry, DynamoKey Record)> entries) => ForEachAsync(
        entries, pair => _client.OverwriteAsync(pair.Entry, IndexLayout.ReferenceTo(pair.Record).Bytes, Majority, _stop));

    public Task<List<DynamoItem>> GetAsync(IEnumerable<DynamoKey> keys) =>
        ForEachAsync(keys, async key => new DynamoItem(key, await _client.GetAsync(key, Majority, _stop).ConfigureAwait(false)));

    /// <summary>Deletes the writes that were read, and no later ones.</summary>
    public Task DeleteAsync(IEnumerable<DynamoItem> entries) =>
        ForEachAsync(entries, entry => _client.DeleteAsync(entry.Key, entry.Result.Context, Majority, _stop));

    /// <summary>Reads the entries' records with their bucket's quorum. That can confirm an entry, but not disprove it.</summary>
    public Task<(DynamoItem Entry, IndexedRecord<T> Record)[]> ReadRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, keys => ForEachAsync(keys, key => _client.GetAsync(key, Fresh, _stop), attempts: 1));

    /// <summary>Reads the entries' records so that any later state causes an event, which rewrites its entries.</summary>
    public Task<(DynamoItem Entry, IndexedRecord<T> Record)[]> SettleRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, keys => _client.ReadSettledAsync(keys, _stop));

    private async Task<(DynamoItem Entry, IndexedRecord<T> Record)[]> WithRecordsAsync(
        IEnumerable<DynamoItem> entries, Func<DynamoKey[], Task<List<GetResult>>> read)
    {
        (DynamoItem Entry, DynamoKey Key)[] pairs =
            [.. from entry in entries let key = Layout.RecordOf(entry) where key is not null select (entry, key.Value)];
        if (pairs.Length == 0) return [];
        var results = await read([.. pairs.Select(pair => pair.Key)]).ConfigureAwait(false);
        return [.. pairs.Zip(results, (pair, got) => (pair.Entry, _definition.Apply(Layout, new(pair.Key, got))))];
    }

    // A failure repeats a whole page of the feed, so a cluster that fails one request in a thousand would stall the index.
    private async Task<List<TResult>> ForEachAsync<TItem, TResult>(
        IEnumerable<TItem> items, Func<TItem, Task<TResult>> request, int attempts = MaxAttempts)
    {
        var results = new List<TResult>();
        foreach (var batch in items.Chunk(BatchReads.MaxInFlight))
            results.AddRange(await Task.WhenAll(batch.Select(RetryAsync)).ConfigureAwait(false));
        return results;

        async Task<TResult> RetryAsync(TItem item)
        {
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    return await request(item).ConfigureAwait(false);
                }
                catch (DynamoException e) when (attempt < attempts && e is not DynamoBadRequestException)
                {
                    await _client.PauseAsync(RetryPause * attempt, _stop).ConfigureAwait(false);
                }
            }
        }
    }
}
