using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Indexes;

/// <summary>Reads and writes the entries of an index, by majorities of their primaries (docs/decisions/indexes.md).</summary>
internal sealed class IndexStore
{
    private const int MaxAttempts = 4;

    // Entries are small, unlike records, and many at a time share their commits.
    private const int MaxEntriesInFlight = 512;
    private static readonly RequestSettings Fresh = new() { AllowStale = false, IsBulk = true, StaysInFirstSite = true };

    private readonly DynamoClient _client;
    private readonly IndexDefinition _definition;
    private readonly CancellationToken _stop;
    private readonly Retry _retry;

    private IndexStore(DynamoClient client, IndexDefinition definition, ClusterDirectory site, CancellationToken stop)
    {
        (_client, _definition, _stop, Layout, State) =
            (client, definition, stop, definition.LayoutIn(site.ClusterName), site.State);
        Majority = MajorityOf(site, Layout.Bucket);
        _retry = new(client.Clock, stop) { MaxAttempts = MaxAttempts, RetriesConflicts = true };
    }

    public IndexLayout Layout { get; }

    public RequestSettings Majority { get; }

    public ClusterState State { get; }

    /// <inheritdoc cref="IndexBucket.OriginOf"/>
    public string Origin => IndexBucket.OriginOf(State, Layout.Bucket);

    /// <summary>Set while no index can be built or served.</summary>
    public string? WhyBlocked => !IndexBucket.IsDropping(State, Layout.Bucket) ? null
        : $"its entries are being dropped: if 'dynamo admin drop-bucket {Layout.Bucket}' was interrupted, run it again";

    /// <summary>The share of the usual concurrency that writes and gets may use.</summary>
    public double Share { get; set; } = 1;

    /// <summary>The size of the largest record that was read so far, in bytes.</summary>
    public int LargestRecord { get; private set; }

    /// <summary>Open one for each page, since N may change.</summary>
    /// <exception cref="DynamoBadRequestException">The bucket of the entries drops concurrent writes.</exception>
    public static async ValueTask<IndexStore> OpenAsync(
        DynamoClient client, IndexDefinition definition, CancellationToken stop)
    {
        var site = await client.FirstSiteAsync(stop).ConfigureAwait(false);
        var store = new IndexStore(client, definition, site, stop);
        return site.State.OptionsOf(store.Layout.Bucket, site.Defaults).Conflicts == ConflictMode.Siblings ? store
            : throw new DynamoBadRequestException(
                $"indexes need siblings: run 'dynamo admin bucket {store.Layout.Bucket} --conflicts siblings'");
    }

    /// <summary>Counts the majority itself where a coordinator cannot: below level 0.9.0, and with fewer than N nodes.</summary>
    public static RequestSettings MajorityOf(ClusterDirectory site, string bucket)
    {
        var settings = RequestSettings.Majority with { IsBulk = true };
        var nodes = site.State.Ring.To.IsNone ? int.MaxValue : site.State.Ring.To.Nodes.Count;
        var n = site.State.OptionsOf(bucket, site.Defaults).Quorum.N;
        if (site.State.Level >= FeatureLevel.V090 && nodes >= n) return settings;
        var majority = QuorumRules.Majority(Math.Min(n, nodes));
        return settings with { IsMajority = false, R = majority, PR = majority, W = majority, PW = majority };
    }

    /// <summary>Makes a few attempts. A failure repeats a whole page of the feed, so rare ones would stall the index.</summary>
    public Task<T> RetryAsync<T>(Func<Task<T>> attempt) => _retry.RunAsync(attempt);

    /// <returns>The checkpoint of this origin, if there is one, and all that its key holds.</returns>
    public async Task<(IndexCheckpoint? Checkpoint, GetResult Stored)> ReadCheckpointAsync()
    {
        var got = await _client.GetAsync(Layout.Cursor, Majority, _stop).ConfigureAwait(false);
        var saved = got.Values.Zip(
            got.Metadata, (value, of) => IndexCheckpoint.Parse(Encoding.UTF8.GetString(value.Span), of.ContentType));
        return (WhyBlocked is null ? IndexCheckpoint.Best(saved, Origin) : null, got);
    }

    /// <summary>Conditional, so that it does not revive a checkpoint that a drop has just deleted.</summary>
    public Task SaveAsync(IndexCheckpoint checkpoint, DynamoContext seen) => _client.PutIfUnchangedAsync(
        Layout.Cursor, Encoding.UTF8.GetBytes(checkpoint.Cursor), seen,
        Majority with { ContentType = checkpoint.ContentType }, _stop);

    /// <summary>Also rewrites the entries that exist: the new write survives the deletes of those who read the old one.</summary>
    public Task AddAsync(IEnumerable<(DynamoKey Entry, DynamoKey Record)> entries) => ForEachAsync(
        entries, pair => _client.OverwriteAsync(pair.Entry, IndexLayout.ReferenceTo(pair.Record).Bytes, Majority, _stop));

    /// <returns>The entries that exist.</returns>
    public async Task<List<DynamoItem>> GetAsync(IEnumerable<DynamoKey> keys) =>
        (await ForEachAsync(keys, async key =>
            new DynamoItem(key, await _client.GetAsync(key, Majority, _stop).ConfigureAwait(false)))
            .ConfigureAwait(false)).Where(entry => entry.Result.IsFound).ToList();

    /// <summary>Deletes those of the entries that their records disprove.</summary>
    public async Task<IndexSweep> PruneAsync(IEnumerable<DynamoKey> keys)
    {
        var (entries, dead) = (await GetAsync(keys).ConfigureAwait(false), new List<DynamoItem>());
        foreach (var batch in entries.Chunk(BatchReads.MaxInFlight))
        {
            var settled = await SettleRecordsAsync(batch).ConfigureAwait(false);
            dead.AddRange(from pair in settled where pair.Record.Disproves(pair.Entry) select pair.Entry);
        }
        await DeleteAsync(dead).ConfigureAwait(false);
        return new(entries.Count - dead.Count, dead.Count);
    }

    /// <summary>Deletes the writes that were read, and no later ones.</summary>
    public Task DeleteAsync(IEnumerable<DynamoItem> entries) =>
        ForEachAsync(entries, entry => _client.DeleteAsync(entry.Key, entry.Result.Context, Majority, _stop));

    /// <summary>Reads the entries' records with their bucket's quorum. That can confirm an entry, but not disprove it.</summary>
    public Task<(DynamoItem Entry, IndexedRecord Record)[]> ReadRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, async keys => await Concurrently.MapAsync(
            keys, ShareOf(BatchReads.MaxInFlight), (key, _) => _client.GetAsync(key, Fresh, _stop), _stop)
            .ConfigureAwait(false));

    /// <summary>Reads the entries' records so that any later state causes an event, which rewrites its entries.</summary>
    public Task<(DynamoItem Entry, IndexedRecord Record)[]> SettleRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, async keys => await _client.ReadSettledAsync(keys, _stop).ConfigureAwait(false));

    private async Task<(DynamoItem Entry, IndexedRecord Record)[]> WithRecordsAsync(
        IEnumerable<DynamoItem> entries, Func<DynamoKey[], Task<IReadOnlyList<GetResult>>> read)
    {
        (DynamoItem Entry, DynamoKey Key)[] pairs =
            [.. from entry in entries let key = Layout.RecordOf(entry) where key is not null select (entry, key.Value)];
        if (pairs.Length == 0) return [];
        var results = await read([.. pairs.Select(pair => pair.Key)]).ConfigureAwait(false);
        LargestRecord = Math.Max(LargestRecord, results.Max(ResultSize.Of));
        return [.. pairs.Zip(results, (pair, got) => (pair.Entry, _definition.Apply(Layout, new(pair.Key, got))))];
    }

    private Task<TResult[]> ForEachAsync<TItem, TResult>(IEnumerable<TItem> items, Func<TItem, Task<TResult>> request) =>
        Concurrently.MapAsync(items, ShareOf(MaxEntriesInFlight), (item, _) => RetryAsync(() => request(item)), _stop);

    private int ShareOf(int inFlight) => (int)Math.Ceiling(inFlight * Share);
}
