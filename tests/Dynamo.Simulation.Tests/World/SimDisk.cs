using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Rules of storage broken on purpose, to show that the checks see it (docs/internals/testing.md).</summary>
[Flags]
public enum StorageMutation
{
    None = 0,

    /// <summary>A write is acknowledged before it is committed; a crash between the two loses it.</summary>
    AckBeforeCommit = 1,

    /// <summary>A merge replaces the stored set by the incoming one: siblings that only this replica had are gone.</summary>
    MergeOverwrites = 2,

    /// <summary>A store that lost its tail keeps its id and mints dots again that others have seen.</summary>
    ReusesStoreId = 4,

    /// <summary>A write replaces all that its store holds, whatever its context has seen.</summary>
    ReplacesUnseen = 8,

    /// <summary>A store that has lost writes counts in reads at once.</summary>
    IgnoresGaps = 16,

    /// <summary>The transaction checks a condition without the versions that the read quorum held.</summary>
    ChecksOwnRecordOnly = 32,

    /// <summary>A store that does not sync takes the crash of its process for a crash of its machine.</summary>
    EveryCrashLosesTail = 64,

    /// <summary>A preloaded record is cached although a commit has overtaken its read.</summary>
    CachesOvertakenReads = 128,

    /// <summary>Every old store is treated as if the operator had marked it as a copy.</summary>
    OldStoresTrusted = 256,

    /// <summary>The same fault, in a course that loses every replica of some keys.</summary>
    LostStoresSeemWhole = IgnoresGaps,

    /// <summary>A store keeps its id after a failed commit, and mints that commit's dots again.</summary>
    KeepsIdAfterFailedCommit = 1 << 10,

    /// <summary>An old store is treated as a marked copy if it starts while another node is down.</summary>
    OldStoresTrustedInOutages = 1 << 11,

    /// <summary>A comparison of hash trees does not wait for the commit of the writes and steps that have spread.</summary>
    ComparisonsSkipTheQueue = 1 << 12,

    /// <summary>It waits for that commit beyond the deadlines of its requests.</summary>
    ComparisonsOutwaitDeadlines = 1 << 13,

    /// <summary>A write is acknowledged before the cached names of its collection are patched.</summary>
    RunsPatchedLate = 1 << 14,
}

/// <summary>The back end of a simulated store: rows that outlive the process, and how to undo the last writes.</summary>
/// <param name="maxCopyAge">Older writes are in every copy that <see cref="Restore"/> makes.</param>
public sealed class SimDisk(Random random, TimeSpan maxCopyAge) : IBackend, ICommitWitness
{
    // How many commits back an old copy may be.
    private const int MaxKept = 20;

    private readonly List<(TimeSpan At, bool IsSynced, RowBatch Undo)> _tail = [];
    private MemoryBackend _rows = new();
    private Func<TimeSpan> _now = () => TimeSpan.Zero;
    private int? _readPhase;
    private TimeSpan? _hungSince;
    private RowBatch? _inLog;
    private DamagedRange? _damage;
    private StoreId _id;
    private bool _isMarkedCopy;
    private bool _hasFailed;

    public StorageMutation Mutation { get; set; }

    /// <summary>Extra time for each commit: up to this, drawn anew each time.</summary>
    public TimeSpan Slowness { get; set; }

    /// <summary>Extra time for each commit: exactly this.</summary>
    public TimeSpan Stall { get; set; }

    /// <summary>No commit ends while this is set. Reads go on.</summary>
    public bool IsHung
    {
        get => _hungSince is not null;
        set => _hungSince = value ? _hungSince ?? _now() : null;
    }

    public TimeSpan CommitAge => (_now() - _hungSince) ?? TimeSpan.Zero;

    public TimeSpan CommitDelay => CommitAge;

    /// <summary>Every write fails. Half of them reach the log all the same, and show when it is next recovered.</summary>
    public bool IsFull { get; set; }

    /// <summary>Scans of the summaries fail at the key with this token, as at a damaged block.</summary>
    internal Token? DamagedSummaries { get; set; }

    /// <summary>Other files have taken the disk down to the store's reserve.</summary>
    internal DiskRoom Room { get; set; }

    /// <inheritdoc cref="SimOptions.IsVolatile"/>
    public bool IsVolatile { get; init; }

    /// <inheritdoc cref="SimOptions.HasColdReads"/>
    public bool HasColdReads { get; init; }

    /// <summary><see cref="Restore"/> has been called.</summary>
    public bool WasMarked { get; private set; }

    /// <summary>A <see cref="Copy"/> has been put back without a mark.</summary>
    public bool WasRolledBack { get; private set; }

    public bool HasDamagedRecord => _damage is not null;

    public bool TakesWrites => !IsFull && !IsHung && Room < DiskRoom.Full;

    /// <summary>The truth for the oracle: all that this disk has ever lost, or may have lost without a trace.</summary>
    internal List<KeyRange> Losses { get; } = [];

    /// <summary>For the oracle too: every write that this disk's own records have ever covered.</summary>
    internal Dictionary<StorageKey, CausalContext> EverHeld { get; } = [];

    /// <summary>The machine's memory, which outlives a process.</summary>
    (StoreId Store, long Commit)? ICommitWitness.Last { get => Last; set => Last = value; }

    internal (StoreId Store, long Commit)? Last
    {
        get => Mutation.HasFlag(StorageMutation.EveryCrashLosesTail) ? null : field;
        set;
    }

    DiskSpace IBackend.Space => Room == DiskRoom.Enough ? DiskSpace.Unlimited : new(Room, 1, "the disk is full");

    // For a second in three, and at different times on each disk, the data is in the page cache.
    bool IBackend.HasSlowReads => HasColdReads && ((long)_now().TotalSeconds + (_readPhase ??= random.Next(3))) % 3 != 0;

    bool IRowReader.HasCheapSeeks => true;

    DamagedRange? IBackend.RangeToRewrite => _damage;

    /// <returns>Whether the store is marked as a copy.</returns>
    public bool Mount(Func<TimeSpan> now)
    {
        (_now, _hasFailed) = (now, false);
        ReplayLog();
        return _isMarkedCopy;
    }

    internal StoreId NewId()
    {
        var keeps = Mutation.HasFlag(StorageMutation.ReusesStoreId)
            || (_hasFailed && Mutation.HasFlag(StorageMutation.KeepsIdAfterFailedCommit));
        _hasFailed = false;
        return keeps && _id != default ? _id : _id = new StoreId((ulong)random.NextInt64(1, long.MaxValue));
    }

    /// <summary>The machine crashes: some of the unsynced tail is lost.</summary>
    public void LoseTail()
    {
        if (StoreState.Read(_rows) is { MayLackTail: true }) Losses.Add(KeyRange.All);
        // Otherwise only the disk has lost its cache.
        if (random.Next(2) == 0) Last = null;
        TakeBack(_tail.Count(u => !u.IsSynced));
    }

    /// <summary>A record becomes unreadable, until the store has rewritten its range.</summary>
    internal void Damage(StorageKey key)
    {
        if (_damage is not null) return;
        var row = RowKeys.Of(new RecordKey(key));
        _damage = new DamagedRange("a table file", Table.Records, row, row, 0);
        Losses.Add(new KeyRange(key.Token, key.Token));
    }

    /// <summary>Replaces the store by an old copy that is marked as one.</summary>
    public void Restore(TimeSpan now)
    {
        TakeBack(_tail.Count(u => now - u.At < maxCopyAge));
        _isMarkedCopy = WasMarked = true;
        Losses.Add(KeyRange.All);
    }

    /// <summary>Replaces the store by a snapshot, which nothing marks as one.</summary>
    public void RollBack(int commits)
    {
        foreach (var (_, _, undo) in _tail.TakeLast(commits).Reverse()) _rows.Write(undo, sync: true);
        _tail.Clear();
        Losses.Add(KeyRange.All);
    }

    /// <summary>Copies the data directory.</summary>
    /// <returns>Puts the copy in the store's place.</returns>
    public Action Copy(bool isMarked = true)
    {
        var all = new RowBatch();
        foreach (var table in Enum.GetValues<Table>()) all.DeleteRange(table, [], [.. Enumerable.Repeat(byte.MaxValue, 64)]);
        var rows = UndoOf(all);
        return () =>
        {
            Wipe();
            _rows.Write(rows, sync: true);
            (_isMarkedCopy, WasRolledBack) = (isMarked || Mutation.HasFlag(StorageMutation.OldStoresTrusted), !isMarked);
        };
    }

    public void Wipe()
    {
        _tail.Clear();
        (_rows, _inLog, _id, _isMarkedCopy) = (new MemoryBackend(), null, default, false);
        _damage = null;
        Losses.Add(KeyRange.All);
    }

    /// <summary>A clean shutdown: everything is on disk.</summary>
    void IDisposable.Dispose() => _tail.Clear();

    byte[]? IRowReader.Get(Table table, byte[] key) => IsDamaged(table, key) ? throw Damaged() : _rows.Get(table, key);

    void IRowReader.Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed) =>
        _rows.Scan(table, from, to, (key, value) => IsDamaged(table, key) ? throw Damaged() : visit(key, value), isReversed);

    void IBackend.EndRewrite(DamagedRange range, StoreException? failure) =>
        _damage = failure is null ? null : range with { };

    IRowReader IBackend.Snapshot() => _rows.Snapshot();

    void IBackend.Recover(Action<KeyRange> mayLackWrites)
    {
        if (IsFull) throw Full();
        ReplayLog();
    }

    void IBackend.Write(RowBatch batch, bool sync)
    {
        if (!IsFull)
        {
            Apply(batch, sync);
            _isMarkedCopy = false;
            return;
        }
        _hasFailed = true;
        if (random.Next(2) == 0)
        {
            // The store reuses its batch: the undo of the undo is a copy.
            var undo = UndoOf(batch);
            _rows.Write(batch, sync);
            _inLog = UndoOf(undo);
            _rows.Write(undo, sync);
        }
        throw Full();
    }

    private static StoreException Full() => new("the disk is full") { IsOfDisk = true };

    private static StoreException Damaged() => new("a block is damaged");

    private bool IsDamaged(Table table, ReadOnlySpan<byte> key) => table == Table.Records
        ? _damage is not null && key.SequenceEqual(_damage.First)
        : table == Table.Summaries && DamagedSummaries is { } token && RowKeys.KeyIn(key).Token == token;

    private void ReplayLog()
    {
        if (_inLog is not null) Apply(_inLog, sync: true);
        _inLog = null;
    }

    private void Apply(RowBatch batch, bool sync)
    {
        if (sync && _tail.Exists(u => !u.IsSynced)) _tail.Clear();
        _tail.Add((_now(), sync, UndoOf(batch)));
        if (sync && _tail.Count > MaxKept) _tail.RemoveAt(0);
        _rows.Write(batch, sync);
    }

    private RowBatch UndoOf(RowBatch batch)
    {
        var undo = new RowBatch();
        foreach (var (operation, table, key, value) in batch.Edits)
        {
            if (operation == RowOperation.DeleteRange) _rows.Scan(table, key, [.. batch[value]], Keep);
            else if (_rows.Get(table, key) is { } row) Keep(key, row);
            else undo.Delete(table, key);

            bool Keep(ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> oldValue)
            {
                undo.Values.Append(oldValue);
                undo.Put(table, [.. oldKey]);
                return true;
            }
        }
        return undo;
    }

    private void TakeBack(int max)
    {
        foreach (var (_, _, undo) in _tail.TakeLast(random.Next(max + 1)).Reverse()) _rows.Write(undo, sync: true);
        _tail.Clear();
        _inLog = null;
    }
}
