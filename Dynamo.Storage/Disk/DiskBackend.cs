using System.Diagnostics;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>
/// Keeps a durable back end usable across disk faults (see <see cref="Recovery"/>). Reads go on throughout, and wait
/// only while the back end is reopened.
/// </summary>
/// <param name="opened">Read-only until the first <see cref="Recover"/>.</param>
internal sealed class DiskBackend(DataFolder folder, FileStream folderLock, IBackend opened, StoreOptions options)
    : IBackend
{
    // Shared by all calls of the back end; exclusive to close it.
    private readonly ReaderWriterLockSlim _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly HashSet<IRowReader> _snapshots = [];
    private readonly LastCommitFile _lastCommit = new(folder);
    private readonly FaultMonitor _faults = new(folder, options);
    private readonly SpaceMonitor _space = new(folder, options);
    private readonly CommitTimer _commits = new();
    private readonly ReadTimer _reads = new();
    private IBackend? _backend = opened;
    private bool _hasCopyMark = options.IsCopy;
    private bool _isInspected = true;
    private int _markedFormat;
    private long _lastWritten;
    private volatile string[] _warnings = [];

    public string? Warning
    {
        get
        {
            var slow = _commits.SlowCommitMs(Environment.TickCount64) is { } ms
                ? $"the disk of node {options.Owner.Node} is slow: a commit takes {ms} ms"
                : null;
            string?[] all = [slow, Space is { Room: DiskRoom.Low } low ? low.Reason : null, .. _warnings];
            return string.Join("; ", all.OfType<string>()) is { Length: > 0 } text ? text : null;
        }
    }

    public TimeSpan CommitDelay => TimeSpan.FromMilliseconds(_commits.ExpectedMs(Environment.TickCount64));

    public TimeSpan CommitAge => TimeSpan.FromMilliseconds(_commits.AgeMs(Environment.TickCount64));

    public bool HasCheapSeeks => options.HasCheapSeeks;

    public bool HasSlowReads => _reads.IsSlow;

    public DiskSpace Space => _space.Space;

    public DamagedRange? RangeToRewrite => _faults.Rewriting;

    public DiskStats Stats
    {
        get
        {
            _gate.EnterReadLock();
            var stats = _backend?.Stats ?? default;
            _gate.ExitReadLock();
            return stats with
            {
                UsedBytes = folder.Bytes,
                FreeBytes = folder.FreeBytes,
                IsSlow = _commits.SlowCommitMs(Environment.TickCount64) is not null,
                IoErrors = _faults.IoErrors,
            };
        }
    }

    /// <exception cref="StoreException">The store cannot be used; the message says why.</exception>
    public static DiskBackend Open(DataFolder folder, StoreOptions options)
    {
        var opener = new StoreOpener(folder, options);
        var folderLock = opener.Lock();
        try
        {
            return new DiskBackend(folder, folderLock, opener.Open(StorePhase.Starting, options.IsCopy).Backend, options);
        }
        catch
        {
            folderLock.Dispose();
            throw;
        }
    }

    public byte[]? Get(Table table, byte[] key) => Get(snapshot: null, table, key);

    public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
        Scan(null, table, from, to, visit, isReversed);

    public int SkipScan(Table table, IEnumerable<(byte[] From, byte[] To)> ranges, RowVisitor visit)
    {
        using var use = Use();
        return use.Backend.SkipScan(table, _reads.TimingSeeks(ranges), visit);
    }

    public byte[]?[]? TryGetMany(Table table, IReadOnlyList<byte[]> keys)
    {
        using var use = Use();
        return use.Backend.TryGetMany(table, keys);
    }

    public void Write(RowBatch batch, bool sync)
    {
        using var use = Use();
        try
        {
            _commits.Begin(Environment.TickCount64);
            RaiseFormat(use.Backend, batch);
            use.Backend.Write(batch, sync);
            _lastWritten = batch.Commit;
            _space.NoteWrite(use.Backend, batch.Values.Length);
            if (!sync) return;
            _lastCommit.Write(batch.Commit, sync: _hasCopyMark);
            // The first write of a copy has saved its new id.
            if (_hasCopyMark) File.Delete(folder.CopyMark);
            _hasCopyMark = false;
        }
        catch (StoreException e)
        {
            _faults.NoteFailure(e);
            throw;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.DiskFailed(folder.Path, e.Message);
        }
        finally
        {
            _commits.End(Environment.TickCount64);
        }
    }

    public IRowReader Snapshot()
    {
        using var use = Use();
        var rows = use.Backend.Snapshot();
        lock (_snapshots) _snapshots.Add(rows);
        return new GuardedSnapshot(this, rows);
    }

    public void Compact(long spareBytes)
    {
        using var use = Use();
        if (!_closing.IsCancellationRequested) use.Backend.Compact(spareBytes);
    }

    public string? Scrub(long spareBytes)
    {
        using var use = Use();
        return _closing.IsCancellationRequested ? "the store was closed" : use.Backend.Scrub(spareBytes);
    }

    public BlobGarbage CheckGarbage(long replacedBytes, long spareBytes) =>
        _backend?.CheckGarbage(replacedBytes, spareBytes) ?? default;

    public void CollectGarbage(GarbageStep step, long spareBytes)
    {
        using var use = Use();
        if (!_closing.IsCancellationRequested) use.Backend.CollectGarbage(step, spareBytes);
    }

    // On a full disk, the space that compactions return comes before latency.
    public void PaceCompactions(double requestsPerSecond) =>
        _backend?.PaceCompactions(Space.Room >= DiskRoom.Full ? 0 : requestsPerSecond);

    public void Interrupt() => _closing.Cancel();

    public StoreException? CheckHealth()
    {
        try
        {
            if (_backend is null) return Closed();
            _space.Check(_backend);
            _backend.FitNewFiles();
            var fault = _faults.Check(_backend);
            var kept = folder.DamagedStores.Take(1).Select(path =>
                $"damaged records were dropped from the store, and their other replicas refill them; remove {path}, "
                + "which has the damaged files, once `dynamo admin verify` passes");
            _warnings = [.. _faults.Warnings, .. kept];
            return fault;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or StoreException)
        {
            return e as StoreException ?? StoreErrors.DiskFailed(folder.Path, e.Message);
        }
    }

    public void EndRewrite(DamagedRange range, StoreException? failure)
    {
        try
        {
            // A manual compaction counts as a reader, and all requests would wait for its end.
            _backend?.SetCompactions(CompactionMode.None);
            if (failure is null) WithoutReaders(() => _backend?.EndRewrite(range, failure));
        }
        catch (StoreException e)
        {
            failure = e;
        }
        _faults.EndRewrite(failure);
    }

    public void Recover(Action<KeyRange> mayLackWrites)
    {
        try
        {
            // While the cause lasts, the open back end keeps serving reads.
            folder.ProbeDisk();
            if (_backend is not null) _faults.PrepareReopen(_backend, mayLackWrites, _closing.Token);
            CloseBackend(then: () => Reopen(mayLackWrites));
        }
        catch (Exception e) when (e is not StoreException)
        {
            throw StoreErrors.DiskFailed(folder.Path, e.Message);
        }
    }

    public void Dispose() => CloseBackend(then: folderLock.Dispose);

    private void RaiseFormat(IBackend backend, RowBatch batch)
    {
        var needed = options.Engine == "rocksdb" ? FormatMarker.Blobs
            : batch.NeedsExtendedFormat ? FormatMarker.Extended : FormatMarker.Current;
        if (needed <= _markedFormat) return;
        _markedFormat = FormatMarker.Raise(folder.At(FormatMarker.FileName), needed);
        if (_markedFormat >= FormatMarker.Blobs) backend.EnableBlobFiles();
    }

    private byte[]? Get(IRowReader? snapshot, Table table, byte[] key)
    {
        using var use = Use();
        var rows = Checked(snapshot, use);
        try
        {
            var began = Stopwatch.GetTimestamp();
            var value = rows.Get(table, key);
            _reads.NoteGet(Stopwatch.GetElapsedTime(began), value?.Length ?? 0);
            return value;
        }
        catch (StoreException e)
        {
            _faults.NoteFailedRead(e, GetAgain(table, key));
            throw;
        }
    }

    private void Scan(IRowReader? snapshot, Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed)
    {
        using var use = Use();
        var (rows, visited, began) = (Checked(snapshot, use), 0, Stopwatch.GetTimestamp());
        try
        {
            rows.Scan(table, from, to, (key, value) =>
            {
                if (++visited == 1) _reads.NoteSeek(Stopwatch.GetElapsedTime(began));
                return visit(key, value);
            }, isReversed);
            if (visited == 0) _reads.NoteSeek(Stopwatch.GetElapsedTime(began));
        }
        catch (StoreException e)
        {
            var left = (2 * visited) + 1;
            _faults.NoteFailedRead(e, again => again.Scan(table, from, to, (_, _) => --left > 0, isReversed));
            throw;
        }
    }

    // A method of its own, so that a read that succeeds allocates no closure.
    private static Action<IRowReader> GetAgain(Table table, byte[] key) => rows => rows.Get(table, key);

    private void Reopen(Action<KeyRange> mayLackWrites)
    {
        // A rebuild may have replaced the marker.
        _markedFormat = 0;
        // A writable open discards the rest of a damaged log, so the inspection comes first.
        if (!Interlocked.Exchange(ref _isInspected, false)) Inspected(mayLackWrites).Dispose();
        try
        {
            _backend = folder.OpenBackend(options.Engine, OpenMode.Writable);
            _space.Measure(_backend);
        }
        finally
        {
            _backend ??= Inspected(mayLackWrites);
        }
    }

    private IBackend Inspected(Action<KeyRange> mayLackWrites)
    {
        var (backend, commits) = new StoreOpener(folder, options).Open(StorePhase.Reopening, _hasCopyMark);
        // The inspection does not cover commits that were not synced.
        if (commits < _lastWritten) mayLackWrites(KeyRange.All);
        return backend;
    }

    private void CloseBackend(Action then)
    {
        _backend?.Interrupt();
        WithoutReaders(() =>
        {
            _backend?.Dispose();
            _backend = null;
            _lastCommit.Dispose();
            then();
        });
    }

    private void WithoutReaders(Action act)
    {
        _gate.EnterWriteLock();
        try
        {
            lock (_snapshots)
            {
                foreach (var snapshot in _snapshots) snapshot.Dispose();
                _snapshots.Clear();
            }
            act();
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private IRowReader Checked(IRowReader? snapshot, Lease use)
    {
        if (snapshot is null) return use.Backend;
        lock (_snapshots) return _snapshots.Contains(snapshot) ? snapshot : throw Closed();
    }

    private Lease Use()
    {
        _gate.EnterReadLock();
        if (_backend is { } backend) return new Lease(backend, _gate);
        _gate.ExitReadLock();
        throw Closed();
    }

    private StoreException Closed() => new($"the store {folder.Path} was closed") { IsOfDisk = true };

    private readonly record struct Lease(IBackend Backend, ReaderWriterLockSlim Gate) : IDisposable
    {
        public void Dispose() => Gate.ExitReadLock();
    }

    private sealed class GuardedSnapshot(DiskBackend disk, IRowReader rows) : IRowReader
    {
        public byte[]? Get(Table table, byte[] key) => disk.Get(rows, table, key);

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
            disk.Scan(rows, table, from, to, visit, isReversed);

        public void Dispose()
        {
            lock (disk._snapshots)
            {
                if (disk._snapshots.Remove(rows)) rows.Dispose();
            }
        }
    }
}
