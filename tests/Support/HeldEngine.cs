using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Tests.Support;

/// <summary>An engine that a test can hold, slow down, make fail, and observe.</summary>
internal sealed class HeldEngine(IStorageEngine inner) : IStorageEngine
{
    private readonly Lock _gate = new();
    private readonly Queue<Action> _held = [];
    private readonly List<Mutation> _written = [];
    private readonly HashSet<StorageKey> _damaged = [];
    private Exception? _failure;
    private Exception? _scanFailure;
    private Exception? _readFailure;
    private Exception? _treesFailure;
    private Exception? _namedFailure;
    private TimeSpan _readTime;
    private bool _isHolding;
    private int _scans;
    private int _slowReads;

    public IWriteJournal Journal => inner.Journal;

    public IKeyLog KeyLog => inner.KeyLog;

    /// <summary>All mutations that were requested.</summary>
    public ImmutableArray<Mutation> Written
    {
        get
        {
            lock (_gate) return [.. _written];
        }
    }

    public int Scans => Volatile.Read(ref _scans);

    /// <summary>Reads that took the time given to <see cref="SlowDown"/>.</summary>
    public int SlowReads => Volatile.Read(ref _slowReads);

    public string Name => inner.Name;

    public StoreGaps Gaps => inner.Gaps;

    public Task OpenGapAsync(Token first, Token last) => inner.OpenGapAsync(first, last);

    public Task<bool> CloseGapAsync(Token first, Token last, long generation) => inner.CloseGapAsync(first, last, generation);

    public Task MarkAsOldCopyAsync() => inner.MarkAsOldCopyAsync();

    public Task SyncAsync() => inner.SyncAsync();

    public StoreId Store => inner.Store;

    public (StoreId Store, long Commit) OpenedAt => inner.OpenedAt;

    public bool IsCopy => inner.IsCopy;

    public Task AnnouncedSteps => inner.AnnouncedSteps;

    public TimeSpan AnnouncedUntil(Func<Token, bool> tokens) => inner.AnnouncedUntil(tokens);

    public bool IsVolatile => inner.IsVolatile;

    public string? Warning => inner.Warning;

    public long SetAside => inner.SetAside;

    public bool IsSynced => inner.IsSynced;

    public StoreFigures Figures => inner.Figures;

    public string? Failure => (_failure as StoreException)?.Message ?? inner.Failure;

    public long Tombstones => inner.Tombstones;

    public TimeSpan CommitDelay { get; set; }

    public TimeSpan CommitAge => inner.CommitAge;

    public bool HasSlowReads => OnPreload is not null;

    /// <summary>Receives each preload, and the call that ends it.</summary>
    public Action<IReadOnlyList<KeyRead>, Action>? OnPreload { get; set; }

    public DiskSpace Space { get; set; } = DiskSpace.Unlimited;

    public DiskStats Disk => inner.Disk;

    public long LastCommit => inner.LastCommit;

    /// <summary>From now on writes wait for <see cref="Release"/>.</summary>
    public void Hold()
    {
        lock (_gate) _isHolding = true;
    }

    public void Release()
    {
        Action[] held;
        lock (_gate)
        {
            _isHolding = false;
            held = [.. _held];
            _held.Clear();
        }
        foreach (var act in held) act();
    }

    /// <summary>From now on ordered scans fail; null ends that.</summary>
    public void FailScans(Exception? failure)
    {
        lock (_gate) _scanFailure = failure;
    }

    /// <summary>From now on each read and each page of a scan blocks its thread for the time, as a slow disk does.</summary>
    public void SlowDown(TimeSpan readTime)
    {
        lock (_gate) _readTime = readTime;
    }

    /// <summary>From now on reads of any record fail; null ends that.</summary>
    public void FailReads(Exception? failure)
    {
        lock (_gate) _readFailure = failure;
    }

    /// <summary>From now on named values cannot be written; null ends that.</summary>
    public void FailNamed(Exception? failure)
    {
        lock (_gate) _namedFailure = failure;
    }

    /// <summary>From now on the saved hash trees cannot be read.</summary>
    public void FailTrees(Exception failure)
    {
        lock (_gate) _treesFailure = failure;
    }

    /// <summary>From now on writes fail.</summary>
    public void Fail(Exception failure)
    {
        lock (_gate) _failure = failure;
    }

    /// <summary>From now on the key's records can be neither read nor written.</summary>
    public void Damage(StorageKey key)
    {
        lock (_gate) _damaged.Add(key);
    }

    public Task<ImmutableArray<Applied>> WriteAsync(ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null)
    {
        lock (_gate)
        {
            _written.AddRange(mutations);
            if (_failure is not null) return Task.FromException<ImmutableArray<Applied>>(_failure);
            if (mutations.FirstOrDefault(m => _damaged.Contains(m.Key.Key)) is { } broken) return Task.FromException<ImmutableArray<Applied>>(DamageOf(broken.Key.Key));
            if (!_isHolding) return inner.WriteAsync(mutations, named);
            var done = new TaskCompletionSource<ImmutableArray<Applied>>();
            _held.Enqueue(() => done.SetResult(inner.WriteAsync(mutations).GetAwaiter().GetResult()));
            return done.Task;
        }
    }

    public Record Read(RecordKey key)
    {
        TakeTime();
        lock (_gate)
        {
            if (_readFailure is not null) throw _readFailure;
            if (_damaged.Contains(key.Key)) throw DamageOf(key.Key);
        }
        return inner.Read(key);
    }

    public void StartPreload(IReadOnlyList<KeyRead> reads, Action done) => OnPreload!(reads, done);

    // It may be slow.
    public Record? Find(RecordKey key) => null;

    public ulong? FindDigest(RecordKey key) => null;

    public ulong? FindLastingDigest(StorageKey key) => null;

    public IReadOnlyList<StorageKey>? FindItems(StorageKey item, SortRange range, int max) => null;

    public void Prefetch(IReadOnlyList<StorageKey> keys, bool isDigestOnly) => inner.Prefetch(keys, isDigestOnly);

    public bool TryFindEncoded(StorageKey key, out EncodedRecord record)
    {
        record = default;
        return false;
    }

    public EncodedRecord ReadEncoded(StorageKey key)
    {
        Read(new RecordKey(key));
        return inner.ReadEncoded(key);
    }

    // Through Read and ScanInOrder, so that their injected faults apply.
    public ulong Digest(RecordKey key) => Read(key).Digest(key.Key);

    public Task ListInOrder(KeyRange range, byte[] prefix, int max, Action<IReadOnlyList<KeySummary>> handOver) =>
        ScanInOrder(range.First, range.First, null, 1, _ => handOver(ListKeys(range, prefix, max)));

    public void NoteReads(int count) => inner.NoteReads(count);

    public void Preload(IReadOnlyList<KeyRead> reads) => inner.Preload(reads);

    public void PreloadSummaries(IReadOnlyList<(Token First, Token Last)> ranges) => inner.PreloadSummaries(ranges);

    public void Watch(Action<Committed> observer) => inner.Watch(observer);

    public Task ScanInOrder(Token first, Token last, StorageKey? after, int max, Action<IReadOnlyList<KeySummary>> handOver)
    {
        Interlocked.Increment(ref _scans);
        lock (_gate)
            if (_scanFailure is not null) return Task.FromException(_scanFailure);
        return inner.ScanInOrder(first, last, after, max, handOver);
    }

    public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max)
    {
        TakeTime();
        lock (_gate)
            if (_scanFailure is not null) throw _scanFailure;
        return Readable(inner.Scan(first, last, after, max));
    }

    /// <summary>Runs once, right after hints were counted.</summary>
    public Action? OnHintsCounted { get; set; }

    public IReadOnlyList<HintCount> HintCounts()
    {
        var counts = inner.HintCounts();
        (var act, OnHintsCounted) = (OnHintsCounted, null);
        act?.Invoke();
        return counts;
    }

    public IReadOnlyList<StoredRecord> ScanHints(NodeId owner, StorageKey? after, int max)
    {
        TakeTime();
        return Readable(inner.ScanHints(owner, after, max));
    }

    public TreeCheckpoint? LoadTrees()
    {
        lock (_gate) return _treesFailure is null ? inner.LoadTrees() : throw _treesFailure;
    }

    public Task SaveTreesAsync(Func<TreeCheckpoint> take) => inner.SaveTreesAsync(take);

    public void ReplayCommits(long after, long upTo, Action<Committed> apply) => inner.ReplayCommits(after, upTo, apply);

    public IReadOnlyList<KeySummary> ScanSummaries(Token first, Token last, StorageKey? after, int max)
    {
        TakeTime();
        return inner.ScanSummaries(first, last, after, max);
    }

    public IFeedIndexes Feeds => inner.Feeds;

    public KeySummary Summary(StorageKey key) => inner.Summary(key);

    public IReadOnlyList<StorageKey> ListItems(StorageKey item, SortRange range, int max) => inner.ListItems(item, range, max);

    public IReadOnlyList<KeySummary> ListKeys(KeyRange range, byte[] prefix, int max, bool needsSizes = true) =>
        inner.ListKeys(range, prefix, max, needsSizes);

    public IReadOnlyList<KeySummary> ListBuckets(KeyRange range, long nowMs, int max) => inner.ListBuckets(range, nowMs, max);

    public IReadOnlyList<DueKey> ScanDue(DueKind kind, long upTo, DueKey? after, int max)
    {
        TakeTime();
        return inner.ScanDue(kind, upTo, after, max);
    }

    public IReadOnlyList<BucketSize> BucketSizes(string after, int max) => inner.BucketSizes(after, max);

    public Task<bool> DropRangeAsync(Token first, Token last, ulong digests) => inner.DropRangeAsync(first, last, digests);

    /// <summary>Replaces the compactions.</summary>
    public Func<Task>? Compaction { get; set; }

    public Task CompactAsync() => Compaction?.Invoke() ?? inner.CompactAsync();

    /// <summary>Replaces the gaps of new snapshots.</summary>
    public StoreGaps? SnapshotGaps { get; set; }

    public IStoreSnapshot TakeSnapshot() => new Snapshot(this, inner.TakeSnapshot());

    public byte[]? GetMeta(string name)
    {
        TakeTime();
        return inner.GetMeta(name);
    }

    public Task SetMetaAsync(string name, byte[] value)
    {
        lock (_gate) return _namedFailure is not null ? Task.FromException(_namedFailure) : inner.SetMetaAsync(name, value);
    }

    public void Dispose() => inner.Dispose();

    // Simulates the disk's time.
    private void TakeTime()
    {
        TimeSpan time;
        lock (_gate) time = _readTime;
        if (time == TimeSpan.Zero) return;
        Thread.Sleep(time);
        Interlocked.Increment(ref _slowReads);
    }

    private List<StoredRecord> Readable(IReadOnlyList<StoredRecord> page)
    {
        lock (_gate)
        {
            if (page.Count > 0 && _damaged.Contains(page[0].Key)) throw DamageOf(page[0].Key);
            return [.. page.TakeWhile(r => !_damaged.Contains(r.Key))];
        }
    }

    private static StoreException DamageOf(StorageKey key) => new($"the record of the key {key} is damaged") { Damaged = key };

    private sealed class Snapshot(HeldEngine engine, IStoreSnapshot records) : IStoreSnapshot
    {
        public StoreGaps Gaps { get; } = engine.SnapshotGaps ?? records.Gaps;

        public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max) =>
            engine.Readable(records.Scan(first, last, after, max));

        public Record Read(StorageKey key) => engine.Readable([new(key, records.Read(key))])[0].Record;

        public void Dispose() => records.Dispose();
    }
}
