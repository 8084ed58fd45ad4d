using System.Text;
using Dynamo.Client.Bulk;
using Dynamo.Client.Paging;
using Dynamo.Client.Proxy;
using Dynamo.Client.Timing;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Indexes;

/// <summary>Reads and writes the entries of an index, by majorities of their primaries (docs/decisions/feeds-and-indexes.md).</summary>
internal sealed class IndexStore
{
    private const int MaxAttempts = 4;

    // Entries are small, unlike records, and many at a time share their commits.
    private const int MaxEntriesInFlight = 512;

    private readonly DynamoClient _client;
    private readonly IndexDefinition _definition;
    private readonly CancellationToken _stop;
    private readonly ClusterDirectory _site;
    private readonly Retry _retry;
    private readonly RequestSettings _fresh;
    private readonly BucketFill _fill;

    private IndexStore(
        DynamoClient client, IndexDefinition definition, ClusterDirectory site, object? party, CancellationToken stop)
    {
        (_client, _definition, _stop, _site) = (client, definition, stop, site);
        Layout = definition.LayoutIn(site.ClusterName);
        var library = new LibrarySettings { IsBulk = true, StaysInFirstSite = true, InSite = definition.Site, Party = party };
        Majority = MajorityOf(site, Layout.Bucket) with { Library = library };
        _fresh = new() { AllowStale = false, Library = library };
        _fill = BucketFill.Of(State, site.ClusterName, definition.Bucket);
        WhyFilling = _fill.WhyOpen(client.WallMs);
        _retry = new(client.Clock, stop) { MaxAttempts = MaxAttempts, RetriesConflicts = true };
    }

    public IndexLayout Layout { get; }

    public RequestSettings Majority { get; }

    /// <inheritdoc cref="LibrarySettings.Party"/>
    public object? Party => Majority.Library.Party;

    public ClusterState State => _site.State;

    public ulong StateHash => _site.StateHash;

    /// <inheritdoc cref="IndexBucket.OriginOf"/>
    public string Origin => IndexBucket.OriginOf(State, Layout.Bucket);

    /// <summary>Set while no index can be built or served.</summary>
    public string? WhyBlocked => !IndexBucket.IsDropping(State, Layout.Bucket) ? null
        : $"its entries are being dropped: if 'dynamo admin drop-bucket {Layout.Bucket}' was interrupted, run it again";

    /// <inheritdoc cref="BucketFill.Version"/>
    public long Fill => _fill.Version;

    /// <summary>Set while the index can be built, but not completed.</summary>
    public string? WhyFilling { get; }

    /// <summary>Changes with everything but the checkpoint that decides whether the index is complete.</summary>
    public string Epoch => $"{Origin} {Fill} {WhyFilling}";

    /// <summary>The position of a build that has not begun.</summary>
    public IndexCheckpoint Beginning => new(DynamoWatch.Beginning, Origin, KeysRead: 0) { Fill = Fill, Build = Built.Version };

    /// <inheritdoc cref="IndexDefinition.BuiltIn"/>
    public Register Built => _definition.BuiltIn(State, _site.ClusterName);

    /// <summary>Starts the value of <see cref="Built"/> for these entries. The fill follows.</summary>
    public string BuiltStart => $"{_definition.Version} {Origin} ";

    /// <summary>The directory says that the index is complete, so nobody needs to read its checkpoint.</summary>
    public bool IsBuilt => Built.Value == $"{BuiltStart}{Fill}" && (WhyBlocked ?? WhyFilling) is null && !_definition.IsRetiredIn(State);

    /// <summary>The share of the usual concurrency that writes and gets may use.</summary>
    public double Share { get; set; } = 1;

    /// <summary>The size of the largest record that was read so far, in bytes.</summary>
    public int LargestRecord { get; private set; }

    /// <summary>Open one for each page, since N may change.</summary>
    /// <exception cref="DynamoBadRequestException">The bucket of the entries drops concurrent writes.</exception>
    public static async ValueTask<IndexStore> OpenAsync(
        DynamoClient client, IndexDefinition definition, CancellationToken stop, object? party = null)
    {
        var site = await client.DirectoryAsync(definition.Site, stop).ConfigureAwait(false);
        var store = new IndexStore(client, definition, site, party, stop);
        return site.State.OptionsOf(store.Layout.Bucket, site.Defaults).Conflicts == ConflictMode.Siblings ? store
            : throw new DynamoBadRequestException(
                $"indexes need siblings: run 'dynamo admin bucket {store.Layout.Bucket} --conflicts siblings'");
    }

    /// <summary>Counts the majority itself where a coordinator cannot: with fewer than N nodes.</summary>
    public static RequestSettings MajorityOf(ClusterDirectory site, string bucket)
    {
        var settings = RequestSettings.Majority.AsBulk();
        var nodes = site.State.Ring.To.IsNone ? int.MaxValue : site.State.Ring.To.Nodes.Count;
        var n = site.State.OptionsOf(bucket, site.Defaults).Quorum.N;
        if (nodes >= n) return settings;
        var majority = QuorumRules.Majority(Math.Min(n, nodes));
        return settings with { IsMajority = false, R = majority, PR = majority, W = majority, PW = majority };
    }

    /// <summary>This store, with the registers of a state that may be newer than the client's directory.</summary>
    public IndexStore Knowing(ClusterState news)
    {
        var merged = State with { Header = State.Header.Merge(news.Header), BucketTable = State.BucketTable.Merge(news.BucketTable) };
        return new(_client, _definition, _site with { State = merged }, Party, _stop);
    }

    /// <summary>Makes a few attempts. A failure repeats a whole page of the feed, so rare ones would stall the index.</summary>
    public Task<T> RetryAsync<T>(Func<Task<T>> attempt) => _retry.RunAsync(attempt);

    /// <returns>The checkpoint of this origin, if there is one, and all that its key holds.</returns>
    public async Task<(IndexCheckpoint? Checkpoint, GetResult Stored)> ReadCheckpointAsync()
    {
        var got = await _client.GetAsync(Layout.Cursor, Majority, _stop).ConfigureAwait(false);
        var saved = got.Values.Zip(
            got.Metadata, (value, of) => IndexCheckpoint.Parse(Encoding.UTF8.GetString(value.Span), of.ContentType))
            .Select(one => one.Under(Fill, WhyFilling is not null));
        return (WhyBlocked is null ? IndexCheckpoint.Best(saved, Origin) : null, got);
    }

    /// <summary>Conditional, so that it does not revive a checkpoint that a drop has just deleted.</summary>
    public Task SaveAsync(IndexCheckpoint checkpoint, DynamoContext seen) => _client.PutIfUnchangedAsync(
        Layout.Cursor, Encoding.UTF8.GetBytes(checkpoint.Cursor), seen,
        Majority with { ContentType = checkpoint.ContentType }, _stop);

    /// <summary>Also rewrites the entries that exist: the new write survives the deletes of those who read the old one.</summary>
    /// <param name="entries">They replace what their keys hold.</param>
    /// <param name="blind">They are put without a read.</param>
    public Task AddAsync(
        IEnumerable<(DynamoKey Entry, DynamoKey Record)> entries, IEnumerable<(DynamoKey Entry, DynamoKey Record)>? blind = null) =>
        ForEachAsync(entries.Select(pair => (pair, false)).Concat((blind ?? []).Select(pair => (pair, true))), write =>
        {
            var ((entry, record), isBlind) = write;
            var value = IndexLayout.ReferenceTo(record).Bytes;
            return isBlind ? _client.PutAsync(entry, value, DynamoContext.None, Majority, _stop)
                : _client.OverwriteAsync(entry, value, Majority, _stop);
        });

    /// <summary>Puts the entries of a build without a read, in pages as far as they share partitions.</summary>
    public Task BuildAsync(IEnumerable<(DynamoKey Entry, DynamoKey Record)> entries)
    {
        var pages = new PageWriter(_client);
        var puts = entries.Select(pair => new BlindPut(pair.Entry, IndexLayout.ReferenceTo(pair.Record).Bytes, this));
        return Concurrently.ForEachAsync(puts, ShareOf(MaxEntriesInFlight), put => pages.WriteAsync(put, PutAloneAsync), _stop);

        Task PutAloneAsync(BlindPut put) => RetryAsync(() => _client.PutAsync(put.Key, put.Value, DynamoContext.None, Majority, _stop));
    }

    /// <returns>The entries that exist.</returns>
    public async Task<List<DynamoItem>> GetAsync(IEnumerable<DynamoKey> keys) =>
        (await ForEachAsync(keys, async key =>
            new DynamoItem(key, await _client.GetAsync(key, Majority, _stop).ConfigureAwait(false)))
            .ConfigureAwait(false)).Where(entry => entry.Result.IsFound).ToList();

    /// <summary>Deletes those of the entries that their records disprove.</summary>
    public async Task<IndexSweep> PruneAsync(IEnumerable<DynamoKey> keys)
    {
        var (entries, dead) = (await GetAsync(keys).ConfigureAwait(false), new List<(DynamoItem, IndexedRecord)>());
        foreach (var batch in entries.Chunk(BatchReads.MaxInFlight))
        {
            var settled = await SettleRecordsAsync(batch).ConfigureAwait(false);
            dead.AddRange(settled.Where(pair => pair.Record.Disproves(pair.Entry)));
        }
        await DeleteDisprovedAsync(dead).ConfigureAwait(false);
        return new(entries.Count - dead.Count, dead.Count);
    }

    /// <summary>
    /// A record that keeps its term must stay findable, so its present entries under that term are written first. That they
    /// exist would not do: another deleter may have disproved them by a state in between.
    /// </summary>
    public async Task DeleteDisprovedAsync(IReadOnlyCollection<(DynamoItem Entry, IndexedRecord Record)> dead)
    {
        var successors = dead.SelectMany(pair => pair.Record.EntriesBeside(pair.Entry), (pair, entry) => (entry, pair.Record.Change.Key));
        await AddAsync(successors.Distinct()).ConfigureAwait(false);
        await DeleteAsync(dead.Select(pair => pair.Entry)).ConfigureAwait(false);
    }

    /// <summary>Deletes the writes that were read, and no later ones.</summary>
    public Task DeleteAsync(IEnumerable<DynamoItem> entries) =>
        ForEachAsync(entries, entry => _client.DeleteAsync(entry.Key, entry.Result.Context, Majority, _stop));

    /// <summary>Reads the entries' records with their bucket's quorum. That can confirm an entry, but not disprove it.</summary>
    public Task<(DynamoItem Entry, IndexedRecord Record)[]> ReadRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, UncheckedRecordOf, async keys =>
            await _client.GetAllAsync(keys, _fresh, ShareOf(BatchReads.MaxInFlight), _stop).ConfigureAwait(false));

    /// <summary>Reads the entries' records so that any later state causes an event, which rewrites its entries.</summary>
    public Task<(DynamoItem Entry, IndexedRecord Record)[]> SettleRecordsAsync(IEnumerable<DynamoItem> entries) =>
        WithRecordsAsync(entries, Layout.RecordOf, async keys =>
            await _client.ReadSettledAsync(_definition.Site, keys, _stop, Party).ConfigureAwait(false));

    // A record confirms an entry only by having its very key, which ends with the hash of the record's own key.
    private DynamoKey? UncheckedRecordOf(DynamoItem entry) =>
        entry.Result.Values is [var value, ..] && value.Length <= _site.Limits.MaxKeyBytes
            ? Layout.Dereference(value.Span)
            : Layout.RecordOf(entry);

    private async Task<(DynamoItem Entry, IndexedRecord Record)[]> WithRecordsAsync(
        IEnumerable<DynamoItem> entries, Func<DynamoItem, DynamoKey?> recordOf, Func<DynamoKey[], Task<IReadOnlyList<GetResult>>> read)
    {
        var pairs = new List<(DynamoItem Entry, int Record)>();
        var keys = new OrderedDictionary<DynamoKey, bool>();
        foreach (var entry in entries)
        {
            if (recordOf(entry) is not { } key) continue;
            keys.TryAdd(key, true, out var index);
            pairs.Add((entry, index));
        }
        if (pairs.Count == 0) return [];
        DynamoKey[] distinct = [.. keys.Keys];
        var results = await read(distinct).ConfigureAwait(false);
        var records = new IndexedRecord[distinct.Length];
        for (var i = 0; i < records.Length; i++)
        {
            LargestRecord = Math.Max(LargestRecord, ResultSize.Of(results[i]));
            records[i] = _definition.Apply(Layout, new(distinct[i], results[i]));
        }
        return [.. pairs.Select(pair => (pair.Entry, records[pair.Record]))];
    }

    private Task<TResult[]> ForEachAsync<TItem, TResult>(IEnumerable<TItem> items, Func<TItem, Task<TResult>> request) =>
        Concurrently.MapAsync(items, ShareOf(MaxEntriesInFlight), (item, _) => RetryAsync(() => request(item)), _stop);

    private int ShareOf(int inFlight) => (int)Math.Ceiling(inFlight * Share);

    // A second copy of an entry does no harm, so a doubt needs no report.
    private sealed class BlindPut : PagedWrite
    {
        private readonly IndexStore _store;

        public BlindPut(DynamoKey entry, ReadOnlyMemory<byte> value, IndexStore store)
            : base(entry, value.Length) => (Value, _store, Context) = (value, store, DynamoContext.None);

        public ReadOnlyMemory<byte> Value { get; }

        public override bool IsAbandoned => _store._stop.IsCancellationRequested;

        public override BulkWrite Describe() => BulkWrite.Overwrite(Key, Value, _store.Majority);

        public override void RaiseDoubt()
        {
        }
    }
}
