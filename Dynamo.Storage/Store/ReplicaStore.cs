using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>
/// A node's store, on any back end. Reads run on the caller's thread, and writes go through one writer. The
/// <see cref="Preloader"/> waits for the disk on behalf of both.
/// </summary>
internal class ReplicaStore : IStorageEngine
{
    private readonly IBackend _backend;
    private readonly StoreOptions _options;
    private readonly RecordCache? _cache;
    private readonly NameCache? _names;
    private readonly GroupCommit _writer;
    private readonly Compactor _compactor;
    private readonly ICommitDriver _driver;
    private readonly Preloader? _preloader;
    private volatile OpeningGaps? _opening;
    private bool _isDisposed;

    /// <param name="driver">Null: a writer thread.</param>
    /// <param name="readers">Null: reader threads beside a writer thread, and no preloads with another driver.</param>
    internal ReplicaStore(
        IBackend backend, StoreOptions options, Func<GroupCommit, ICommitDriver>? driver = null, IReadDriver? readers = null)
    {
        (_backend, _options) = (backend, options);
        if (options.CacheBytes > 0) _cache = new RecordCache(options.CacheBytes, options.DigestCacheBytes ?? options.CacheBytes);
        if (options.NameCacheBytes > 0) _names = new NameCache(options.NameCacheBytes);
        _writer = new GroupCommit(backend, _cache, _names, options)
        {
            KeyLog = new(options.KeyLogBytes, call => Exclusively(_ => call(LastCommit))),
        };
        _compactor = new Compactor(backend, _writer, options.Log);
        Journal = new WriteJournal(backend, _writer, Exclusively);
        Feeds = new FeedIndexes(_backend, _writer, this, Exclusively);
        if (driver is null && _cache is not null) readers ??= new ReadThreads(options.ReadThreads);
        if (_cache is not null && readers is not null) _preloader = new Preloader(backend, _cache, readers);
        _driver = driver?.Invoke(_writer) ?? new ThreadDriver(_writer, _compactor);
    }

    public string Name => _options.Engine;

    public StoreId Store => _writer.State.Id;

    public (StoreId Store, long Commit) OpenedAt => _writer.OpenedAt;

    public bool IsCopy => _options.IsCopy;

    public bool IsSynced => _options.SyncsCommits;

    public string? Warning => (_backend.Warning, CollectionSizes.WarningOf(_writer.State)) switch
    {
        ({ } disk, { } collections) => $"{disk}; {collections}",
        var (disk, collections) => disk ?? collections,
    };

    public string? Failure => _writer.Failure?.Message;

    public StoreFigures Figures => _writer.State.FiguresInUse;

    public long SetAside => _writer.State.SetAside;

    internal bool HasItems => _writer.State.Items > 0;

    public IWriteJournal Journal { get; }

    public IFeedIndexes Feeds { get; }

    /// <summary>With a gap whose commit is still in flight, because the store must stop counting at once.</summary>
    public StoreGaps Gaps => _opening is { Commit.IsCompleted: false } opening ? opening.Gaps : _writer.State.Gaps;

    public long Tombstones => _writer.State.Tombstones;

    public DiskStats Disk => _backend.Stats with
    {
        GarbageBytes = _compactor.GarbageBytes,
        CacheHits = _cache?.Hits ?? 0,
        CacheMisses = _cache?.Misses ?? 0,
    };

    public TimeSpan CommitDelay => _backend.CommitDelay;

    public TimeSpan CommitAge => _backend.CommitAge;

    public DiskSpace Space => _backend.Space;

    public long LastCommit => _writer.State.Commits;

    // ---- point reads

    public Record Read(RecordKey key)
    {
        if (CacheOf(key) is not { } cache) return _backend.GetRecord(key);
        if (cache.Find(key.Key) is { } cached) return cached;
        var (record, fill) = CacheFill.ReadRecord(_backend, cache, key.Key);
        fill.Apply(CacheCause.Read);
        return record;
    }

    public ulong Digest(RecordKey key)
    {
        if (key.HintFor is not null) return Read(key).Digest(key.Key);
        return _cache?.FindDigest(key.Key) ?? Summary(key.Key).Digest;
    }

    public KeySummary Summary(StorageKey key)
    {
        var row = _cache is null ? _backend.GetSummary(key) : ReadAndCache(_cache);
        return row.For(key) with { DeletedAt = row.DeletedAt };

        SummaryRow ReadAndCache(RecordCache cache)
        {
            var (summary, fill) = CacheFill.ReadSummary(_backend, cache, key);
            // No record was read, so this is no miss of one.
            fill.Apply(CacheCause.Preload);
            return summary;
        }
    }

    public ulong? FindLastingDigest(StorageKey key) => _cache?.FindLastingDigest(key);

    public Record? Find(RecordKey key) => _options.IsDurable ? CacheOf(key)?.Find(key.Key) : Read(key);

    public ulong? FindDigest(RecordKey key) => _options.IsDurable ? CacheOf(key)?.FindDigest(key.Key) : Digest(key);

    public EncodedRecord ReadEncoded(StorageKey key)
    {
        if (_cache is null)
        {
            var row = _backend.GetRow(Table.Records, new RecordKey(key));
            return new(RecordRows.Decode(key, new ByteReader(row)).Digest(key), row);
        }
        if (_cache.TryFindEncoded(key, out var cached)) return cached;
        var (_, fill) = CacheFill.ReadRecord(_backend, _cache, key);
        fill.Apply(CacheCause.Read);
        return new(fill.Digest.Value, fill.Row);
    }

    public bool TryFindEncoded(StorageKey key, out EncodedRecord record)
    {
        record = _options.IsDurable ? default : ReadEncoded(key);
        return !_options.IsDurable || _cache?.TryFindEncoded(key, out record) == true;
    }

    public void Prefetch(IReadOnlyList<StorageKey> keys, bool isDigestOnly) => _cache?.Prefetch(keys, isDigestOnly);

    public void NoteReads(int count) => _compactor.NoteRequests(count);

    public bool HasSlowReads => _preloader is { IsDiskSlow: true };

    public void StartPreload(IReadOnlyList<KeyRead> reads, Action done)
    {
        if (_preloader is null || reads.Count == 0) done();
        else _preloader.Start(reads, done);
    }

    public void Preload(IReadOnlyList<KeyRead> reads)
    {
        if (reads.Count > 1) _preloader?.Run(reads);
    }

    public void PreloadSummaries(IReadOnlyList<(Token First, Token Last)> ranges)
    {
        if (ranges.Count > 1) _preloader?.Run(ranges.Count, i => ScanSummaries(ranges[i].First, ranges[i].Last, null, 1));
    }

    public byte[]? GetMeta(string name) => _backend.Get(Table.Meta, RowKeys.NamedValue(name));

    public IReadOnlyList<HintCount> HintCounts() =>
        [.. _writer.State.Hints.Remove(RecordKey.SetAside).Select(h => new HintCount(h.Key, h.Value))];

    // ---- scans

    public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max) =>
        _backend.ScanRecords(null, first, last, after, max);

    public IReadOnlyList<StoredRecord> ScanHints(NodeId owner, StorageKey? after, int max) =>
        _backend.ScanRecords(owner, KeyRange.All.First, KeyRange.All.Last, after, max);

    public IReadOnlyList<KeySummary> ScanSummaries(Token first, Token last, StorageKey? after, int max) =>
        _backend.ScanSummaries(first, last, after, max);

    public IReadOnlyList<KeySummary> ListKeys(KeyRange range, byte[] prefix, int max, bool needsSizes = true) =>
        new NameIndex(_backend, range, _preloader, needsSizes ? null : _cache).WithPrefix(prefix, max, HasItems);

    public IReadOnlyList<StorageKey> ListItems(StorageKey item, SortRange range, int max)
    {
        return _names is null ? Read() : _names.Find(item, range, max) ?? _names.Fill(item, range, max, Read);

        List<StorageKey> Read() => new NameIndex(_backend, KeyRange.All).Items(item, range, max);
    }

    public IReadOnlyList<StorageKey>? FindItems(StorageKey item, SortRange range, int max)
    {
        if (!_options.IsDurable) return ListItems(item, range, max);
        return max <= NameCache.SmallPage ? _names?.Find(item, range, max) : null;
    }

    public IReadOnlyList<KeySummary> ListBuckets(KeyRange range, long nowMs, int max) =>
        new NameIndex(_backend, range, _preloader).OnePerBucket(nowMs, max);

    public IReadOnlyList<DueKey> ScanDue(DueKind kind, long upTo, DueKey? after, int max) =>
        _backend.ScanQueue(RowKeys.Queue(kind), upTo, after, max);

    public IReadOnlyList<BucketSize> BucketSizes(string after, int max)
    {
        var page = new List<BucketSize>();
        var (from, to) = (RowKeys.After(RowKeys.Bucket(after)), RowKeys.PrefixEnd(RowKeys.Bucket("")));
        _backend.Scan(Table.Meta, from, to, (key, value) =>
        {
            var counts = ByteReader.OfLent(value);
            page.Add(new BucketSize(RowKeys.NameIn(key), counts.Count(), counts.Count()));
            return page.Count < max;
        });
        return page;
    }

    public IKeyLog KeyLog => _writer.KeyLog;

    public IStoreSnapshot TakeSnapshot()
    {
        while (true)
        {
            var (state, rows) = (_writer.State, _backend.Snapshot());
            if (state.Gaps.Generation == _writer.State.Gaps.Generation)
                return new Snapshot(rows, state, _writer.Changes);
            rows.Dispose();
        }
    }

    // ---- writes

    public virtual Task<ImmutableArray<Applied>> WriteAsync(
        ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null)
    {
        _compactor.NoteRequests(mutations.Length);
        var preloader = HasSlowReads && !mutations.IsEmpty ? _preloader : null;
        var job = new CommitJob(mutations) { DotsAssigned = named, IsPreloading = preloader is not null };
        // A refused job reads nothing, so the limits of the write queue bound the preloads too.
        if (Submit(job).IsCompleted) return job.Task;
        preloader?.Start(mutations, _writer.State, done: () =>
        {
            job.IsPreloading = false;
            _driver.Wake();
        });
        return job.Task;
    }

    public Task AnnouncedSteps => _writer.AnnouncedSteps;

    public TimeSpan AnnouncedUntil(Func<Token, bool> tokens) => _writer.AnnouncedUntil(tokens);

    public Task SetMetaAsync(string name, byte[] value) => Submit(new CommitJob([]) { NamedValue = (name, value) });

    public async Task<bool> DropRangeAsync(Token first, Token last, ulong digests)
    {
        var isDropped = false;
        await Exclusively(open => isDropped = open.TryDropRange(first, last, digests));
        return isDropped;
    }

    public Task OpenGapAsync(Token first, Token last) =>
        Open(Gaps.Open(first, last), open => open.State.Gaps = open.State.Gaps.Open(first, last));

    public Task SyncAsync() => Exclusively(open => open.ForcesSync = open.State.IsUnsynced);

    public Task MarkAsOldCopyAsync() => Open(Gaps.OpenAll(), open => open.MarkAsOldCopy());

    public async Task<bool> CloseGapAsync(Token first, Token last, long generation)
    {
        var isClosed = false;
        await Exclusively(open => isClosed = open.TryCloseGap(first, last, generation));
        return isClosed;
    }

    public Task CompactAsync() => _options.IsDurable ? _compactor.ScrubAsync() : Task.CompletedTask;

    // ---- hash trees

    public void Watch(Action<Committed> observer) => _writer.Watch(observer);

    public Task ScanInOrder(
        Token first, Token last, StorageKey? after, int max, Action<IReadOnlyList<KeySummary>> handOver) =>
        ReadInOrder(() => ScanSummaries(first, last, after, max), handOver);

    public Task ListInOrder(KeyRange range, byte[] prefix, int max, Action<IReadOnlyList<KeySummary>> handOver) =>
        ReadInOrder(() => new NameIndex(_backend, range).WithPrefix(prefix, max, HasItems), handOver);

    public TreeCheckpoint? LoadTrees() => TreeJournal.Load(_backend);

    public Task SaveTreesAsync(Func<TreeCheckpoint> take) =>
        _options.IsDurable ? TreeJournal.SaveAsync(take(), Exclusively) : Task.CompletedTask;

    public void ReplayCommits(long after, long upTo, Action<Committed> apply) =>
        TreeJournal.Replay(_backend, after, upTo, apply);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        _backend.Interrupt();
        _driver.Dispose();
        _preloader?.Dispose();
        _backend.Dispose();
        _cache?.Dispose();
        GC.SuppressFinalize(this);
    }

    private RecordCache? CacheOf(RecordKey key) => key.HintFor is null ? _cache : null;

    // The job is queued only after its preload, so that no write waits behind a scan of the disk.
    private Task<ImmutableArray<Applied>> ReadInOrder(
        Func<IReadOnlyList<KeySummary>> read, Action<IReadOnlyList<KeySummary>> handOver)
    {
        var job = new CommitJob([]) { Read = () => handOver(read()) };
        if (_preloader is { IsDiskSlow: true }) _preloader.Start(() => read(), done: () => Submit(job));
        else Submit(job);
        return job.Task;
    }

    private Task Open(StoreGaps gaps, Action<Transaction> work)
    {
        var commit = Exclusively(work);
        _opening = new(gaps, commit);
        return commit;
    }

    private Task<ImmutableArray<Applied>> Exclusively(Action<Transaction> work) =>
        Submit(new CommitJob([]) { Exclusive = work });

    private Task<ImmutableArray<Applied>> Submit(CommitJob job)
    {
        _driver.Submit(job);
        return job.Task;
    }

    private sealed record OpeningGaps(StoreGaps Gaps, Task Commit);

    private sealed class Snapshot(IRowReader rows, StoreState state, ChangeMarks changes) : IStoreSnapshot
    {
        public StoreGaps Gaps => state.Gaps;

        public long Commit => state.Commits;

        public bool MayDifferFrom(long commit, Token first, Token last) => changes.HasChangedSince(commit, first, last);

        public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max) =>
            rows.ScanRecords(null, first, last, after, max);

        public Record Read(StorageKey key) => rows.GetRecord(new RecordKey(key));

        public void Dispose() => rows.Dispose();
    }
}
