using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>A store that cannot be used as it is; the message says which, why, and what to do.</summary>
internal sealed class StoreException : Exception
{
    public StoreException(string message)
        : base(message)
    {
    }

    public StoreException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>The key of the one record that is damaged. An I/O error names no key.</summary>
    public StorageKey? Damaged { get; init; }

    /// <summary>The key of the back end's row, if the damage was met by a point read.</summary>
    internal byte[]? Row { get; init; }

    /// <summary>A blob file is missing, truncated or cannot be opened. Its records may be intact elsewhere.</summary>
    internal bool IsOfWholeFile { get; init; }

    /// <summary>The disk or the whole file failed, not just one record: another write would fail too.</summary>
    public bool IsOfDisk { get; init; }

    /// <summary>The disk has no room for new values. Nothing was stored, and deletes alone may succeed.</summary>
    public bool IsFull { get; init; }

    /// <summary>The write failed while it was being committed, so it may still turn out to be stored.</summary>
    public bool MayHaveCommitted { get; init; }
}

/// <param name="Keys">The store's own records, tombstones included.</param>
/// <param name="Bytes">Bytes of keys and records, without the engine's overhead.</param>
internal readonly record struct StoreFigures(long Keys, long Bytes, long Hints, long HintBytes);

internal readonly record struct StoredRecord(StorageKey Key, Record Record);

/// <summary>Hints kept for one node.</summary>
internal readonly record struct HintCount(NodeId Owner, long Hints);

/// <summary>One committed transaction.</summary>
/// <param name="Number">Counts the store's transactions since its creation, without gaps.</param>
/// <param name="Changes">One for each own record whose digest has changed.</param>
internal sealed record Committed(long Number, ImmutableArray<RecordChange> Changes)
{
    /// <summary>The store was rebuilt or has lost commits: the changes are unknown, and the number may jump.</summary>
    public bool IsReset { get; init; }
}

/// <summary>
/// One node's store: its own records, the hints it keeps for others, and a few named values. Reads may come from any thread at
/// any time; writes are applied in order of arrival, one transaction for all that wait.
/// </summary>
internal interface IStorageEngine : IDisposable
{
    /// <summary>The engine's name, in the settings and for display.</summary>
    string Name { get; }

    StoreId Store { get; }

    /// <summary>The id and the last commit that the store had on disk when the node started.</summary>
    (StoreId Store, long Commit) OpenedAt => default;

    /// <summary>The operator had marked the store as a copy when the node started.</summary>
    bool IsCopy => false;

    /// <summary>The store ends with its process, so it never comes back.</summary>
    bool IsVolatile => Name == "memory";

    /// <summary>True when an acknowledged write is on disk.</summary>
    bool IsSynced { get; }

    /// <summary>A problem that needs the operator although the store works, or null.</summary>
    string? Warning => null;

    /// <summary>The reason why the store refuses writes, or null. It recovers by itself once the cause is gone.</summary>
    string? Failure { get; }

    /// <summary>The number of own records that hold only tombstones.</summary>
    long Tombstones { get; }

    /// <summary>The number of records that an old store has set aside. They count neither as keys nor as hints.</summary>
    long SetAside => 0;

    /// <summary>May wait for the disk.</summary>
    DiskStats Disk { get; }

    /// <summary>The expected duration of the running commit; zero if none runs. Cheap.</summary>
    TimeSpan CommitDelay => TimeSpan.Zero;

    /// <summary>How long the running commit has taken so far; zero if none runs. Cheap.</summary>
    TimeSpan CommitAge => TimeSpan.Zero;

    /// <summary>As last measured; cheap.</summary>
    DiskSpace Space => DiskSpace.Unlimited;

    StoreFigures Figures { get; }

    IWriteJournal Journal { get; }

    IFeedIndexes Feeds { get; }

    IKeyLog KeyLog { get; }

    /// <summary>Cheap. A gap opens before a read can miss its records, so check this after the read.</summary>
    StoreGaps Gaps => StoreGaps.None;

    /// <summary>Records that a token range, both ends included, is complete. Ordered after earlier writes.</summary>
    /// <param name="generation">Of <see cref="Gaps"/> when the refill began.</param>
    /// <returns>False: a gap has been opened since, and nothing was closed.</returns>
    Task<bool> CloseGapAsync(Token first, Token last, long generation) => Task.FromResult(true);

    /// <returns><see cref="Record.None"/> when there is none.</returns>
    Record Read(RecordKey key);

    /// <summary>The digest of the record, for those who need no more; 0 when there is none.</summary>
    ulong Digest(RecordKey key) => Read(key).Digest(key.Key);

    /// <summary>The summary of an own record; its digest is 0 when there is none.</summary>
    KeySummary Summary(StorageKey key);

    /// <summary>Like <see cref="Read"/>, but never waits for a disk.</summary>
    /// <returns>Null: the record is not in memory.</returns>
    Record? Find(RecordKey key);

    /// <summary>Like <see cref="Digest"/>, but never waits for a disk.</summary>
    /// <inheritdoc cref="Find" path="/returns"/>
    ulong? FindDigest(RecordKey key) => Find(key)?.Digest(key.Key);

    /// <summary>The digest of an own record that has a value without an expiry, and so is live at any time.</summary>
    /// <returns>Null: the record has no such value, or that is not known without the disk.</returns>
    ulong? FindLastingDigest(StorageKey key) => null;

    /// <summary>Like <see cref="Read"/> of an own record, for a caller that does not decode it.</summary>
    EncodedRecord ReadEncoded(StorageKey key);

    /// <summary>Like <see cref="ReadEncoded"/>, but never waits for a disk.</summary>
    /// <returns>False: the record is not in memory.</returns>
    bool TryFindEncoded(StorageKey key, out EncodedRecord record);

    /// <summary>Loads cached records into the CPU's cache, so that the reads of a page overlap their misses.</summary>
    void Prefetch(IReadOnlyList<StorageKey> keys, bool isDigestOnly)
    {
    }

    /// <summary>Counts the reads of gets, to which compactions yield as they do to writes. Cheap.</summary>
    void NoteReads(int count)
    {
    }

    /// <summary>Recent reads have waited for the disk, so preloading pays. Cheap.</summary>
    bool HasSlowReads => false;

    /// <summary>Reads rows into memory in parallel, for the <see cref="Read"/> or <see cref="Digest"/> that follows.</summary>
    /// <param name="done">Called on any thread, also if a read has failed. It must not block.</param>
    void StartPreload(IReadOnlyList<KeyRead> reads, Action done) => done();

    /// <summary>Like <see cref="StartPreload"/>, and waits for the disk.</summary>
    void Preload(IReadOnlyList<KeyRead> reads)
    {
    }

    /// <summary>Like <see cref="Preload"/>, for a <see cref="ScanSummaries"/> of each of some short token ranges.</summary>
    void PreloadSummaries(IReadOnlyList<(Token First, Token Last)> ranges)
    {
    }

    /// <summary>Applies all mutations in order; completes when they are as durable as the engine makes them. They fail as one.</summary>
    /// <param name="named">
    /// Told the results before they are durable, if that takes the engine time: others may then know the new dots, so even a store that fails or crashes before its
    /// commit never mints them again (docs/decisions/replication.md). It must not block.
    /// </param>
    Task<ImmutableArray<Applied>> WriteAsync(ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null);

    /// <summary>The last commit whose writes or steps of rounds were spread before its sync.</summary>
    Task AnnouncedSteps => Task.CompletedTask;

    /// <summary>
    /// The latest deadline of that commit's requests for the given tokens, on the node's monotonic clock. Zero if it has
    /// none, or has ended. Read <see cref="AnnouncedSteps"/> first.
    /// </summary>
    TimeSpan AnnouncedUntil(Func<Token, bool> tokens) => TimeSpan.Zero;

    /// <summary>Drops all own records between two tokens, both included, without reading their values.</summary>
    /// <param name="digests">The XOR of the digests that the caller has seen in the range.</param>
    /// <returns>False: the range has changed since, and nothing was dropped.</returns>
    Task<bool> DropRangeAsync(Token first, Token last, ulong digests);

    /// <summary>Records durably that the store may lack acknowledged writes between two tokens.</summary>
    Task OpenGapAsync(Token first, Token last) => Task.CompletedTask;

    /// <summary>The store has been rolled back: it takes a new id, and opens a gap over all tokens.</summary>
    Task MarkAsOldCopyAsync() => Task.CompletedTask;

    /// <summary>Puts all earlier commits on disk, whatever the store's durability.</summary>
    Task SyncAsync() => Task.CompletedTask;

    /// <summary>Returns the disk space of overwritten and deleted records. Reads and writes go on meanwhile.</summary>
    /// <exception cref="StoreException">Bytes of those records may remain in the files.</exception>
    Task CompactAsync();

    /// <summary>The number of the last committed transaction; it survives a restart.</summary>
    long LastCommit { get; }

    /// <summary>
    /// Tells <paramref name="observer"/> of each transaction from now on, in order, before its writers. The observer must not block. A page of
    /// <see cref="ScanInOrder"/> is handed over in the same order: after the transactions that the scan saw, and before the others.
    /// </summary>
    void Watch(Action<Committed> observer);

    /// <summary>As <see cref="ScanSummaries"/>, between two commits; see <see cref="Watch"/>.</summary>
    /// <returns>Completes when the page is handed over; a scan that fails hands over nothing.</returns>
    Task ScanInOrder(Token first, Token last, StorageKey? after, int max, Action<IReadOnlyList<KeySummary>> handOver);

    /// <summary>As <see cref="ListKeys"/>, between two commits like <see cref="ScanInOrder"/>.</summary>
    Task ListInOrder(KeyRange range, byte[] prefix, int max, Action<IReadOnlyList<KeySummary>> handOver) =>
        ScanInOrder(range.First, range.First, null, 1, _ => handOver(ListKeys(range, prefix, max)));

    /// <returns>The last checkpoint of the hash trees, or null.</returns>
    TreeCheckpoint? LoadTrees();

    /// <summary>Saves a checkpoint of the hash trees, and drops the journal up to its commit.</summary>
    /// <param name="take">Called at once, unless the store is not durable.</param>
    Task SaveTreesAsync(Func<TreeCheckpoint> take);

    /// <summary>Reads the journal of the commits since the checkpoint.</summary>
    void ReplayCommits(long after, long upTo, Action<Committed> apply);

    /// <summary>As <see cref="Scan"/>, without reading values.</summary>
    IReadOnlyList<KeySummary> ScanSummaries(Token first, Token last, StorageKey? after, int max);

    /// <summary>The first keys with a prefix, in scan order, deleted keys included. A short page is the last.</summary>
    /// <param name="prefix">See <see cref="StorageKey.EncodedStart"/>. The items of such keys are listed too.</param>
    /// <param name="needsSizes">False: a key whose digest is cached may get the size 0.</param>
    IReadOnlyList<KeySummary> ListKeys(KeyRange range, byte[] prefix, int max, bool needsSizes = true);

    /// <summary>The first items of a collection in a range, deleted ones included. A short page is the last.</summary>
    /// <param name="item">Any item of the collection.</param>
    /// <remarks>Reads only the name index, so an item may have no record.</remarks>
    IReadOnlyList<StorageKey> ListItems(StorageKey item, SortRange range, int max);

    /// <summary>Like <see cref="ListItems"/>, but never waits for a disk.</summary>
    /// <returns>Null: the names are not in memory.</returns>
    IReadOnlyList<StorageKey>? FindItems(StorageKey item, SortRange range, int max);

    /// <summary>One live key of each bucket in a range, in scan order. A short page is the last.</summary>
    /// <remarks>The work is bounded: a page that ends with an entry that is not live continues after that entry.</remarks>
    IReadOnlyList<KeySummary> ListBuckets(KeyRange range, long nowMs, int max);

    /// <summary>The first entries of a work queue, up to a position that is included. A short page is the last.</summary>
    IReadOnlyList<DueKey> ScanDue(DueKind kind, long upTo, DueKey? after, int max);

    /// <summary>The sizes of the buckets whose names follow one in UTF-8 order. A short page is the last.</summary>
    IReadOnlyList<BucketSize> BucketSizes(string after, int max);

    /// <summary>
    /// A page of the store's own records by token, then key: up to <paramref name="max"/> of them from first to last token, after a key, and
    /// fewer once they take <see cref="PageRoom.MaxBytes"/>. Only an empty page is the end of the scan; a short one is not.
    /// </summary>
    /// <exception cref="StoreException">
    /// The first record of the page is damaged and named (<see cref="StoreException.Damaged"/>); the scan can go on after it. A page ends before a
    /// damaged record.
    /// </exception>
    IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max);

    /// <summary>The number of hints for each owner; kept up to date with each write, so asking is cheap.</summary>
    IReadOnlyList<HintCount> HintCounts();

    /// <summary>Hints for one node, by token, then key, in pages like those of <see cref="Scan"/>.</summary>
    IReadOnlyList<StoredRecord> ScanHints(NodeId owner, StorageKey? after, int max);

    /// <summary>A point-in-time view for a backup. It copies nothing, and keeps old data on disk until disposed.</summary>
    IStoreSnapshot TakeSnapshot();

    /// <returns>The named value, or null.</returns>
    byte[]? GetMeta(string name);

    Task SetMetaAsync(string name, byte[] value);
}
