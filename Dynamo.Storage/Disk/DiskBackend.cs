using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>
/// Keeps a durable back end usable across disk faults. After a failed write it reopens the back end. After damage it
/// copies the readable records into a new store, because neither back end can compact or overwrite a damaged block;
/// anti-entropy then refills the rest. Reads go on throughout, and wait only while the back end is reopened.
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
    private IBackend? _backend = opened;
    private bool _hasCopyMark = options.IsCopy;
    private bool _isDamaged;
    private volatile Action? _failedRead;
    private volatile string? _warning;

    public string? Warning => _warning;

    public DiskStats Stats
    {
        get
        {
            using var use = Use();
            return use.Backend.Stats with { UsedBytes = folder.Bytes, FreeBytes = folder.FreeBytes };
        }
    }

    public byte[]? Get(Table table, byte[] key) => Get(snapshot: null, table, key);

    public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit) => Scan(null, table, from, to, visit);

    public void Write(RowBatch batch, bool sync)
    {
        using var use = Use();
        try
        {
            use.Backend.Write(batch, sync);
            if (!sync) return;
            _lastCommit.Write(batch.Commit, sync: _hasCopyMark);
            // The first write of a copy has saved its new id.
            if (_hasCopyMark) File.Delete(folder.CopyMark);
            _hasCopyMark = false;
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            _isDamaged = true;
            throw;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.DiskFailed(folder.Path, e.Message);
        }
    }

    public IRowReader Snapshot()
    {
        using var use = Use();
        var rows = use.Backend.Snapshot();
        lock (_snapshots) _snapshots.Add(rows);
        return new GuardedSnapshot(this, rows);
    }

    public void Compact()
    {
        using var use = Use();
        if (!_closing.IsCancellationRequested) use.Backend.Compact();
    }

    public void Interrupt() => _closing.Cancel();

    public StoreException? CheckHealth()
    {
        try
        {
            _warning = folder.DamagedStores is [var kept, ..]
                ? $"damaged records were dropped from the store, and their other replicas refill them; remove {kept}, "
                    + "which has the damaged files, once `dynamo admin verify` passes"
                : null;
            var fault = _backend?.CheckHealth() ?? RepairableDamage();
            _isDamaged |= fault is { IsOfDisk: false };
            return fault;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or StoreException)
        {
            return e as StoreException ?? StoreErrors.DiskFailed(folder.Path, e.Message);
        }
    }

    public void Recover()
    {
        try
        {
            // While the cause lasts, the open back end keeps serving reads.
            folder.ProbeDisk();
            if (_isDamaged && _backend is not null && StoreState.Read(_backend) is { } state)
            {
                new StoreBuilder(folder, options, _closing.Token)
                    .Copy(new BackendSource(_backend, state), $"rebuilding the damaged store {folder.Path}");
            }
            _isDamaged = false;
            CloseBackend(then: Reopen);
        }
        catch (Exception e) when (e is not StoreException)
        {
            throw StoreErrors.DiskFailed(folder.Path, e.Message);
        }
    }

    public void Dispose() => CloseBackend(then: folderLock.Dispose);

    private byte[]? Get(IRowReader? snapshot, Table table, byte[] key)
    {
        using var use = Use();
        try
        {
            return Checked(snapshot, use).Get(table, key);
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            RetryLater(table, key, RowKeys.After(key), rows: 1);
            throw;
        }
    }

    private void Scan(IRowReader? snapshot, Table table, byte[] from, byte[] to, RowVisitor visit)
    {
        using var use = Use();
        var visited = 0;
        try
        {
            Checked(snapshot, use).Scan(table, from, to, (key, value) => ++visited > 0 && visit(key, value));
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            RetryLater(table, from, to, (2 * visited) + 1);
            throw;
        }
    }

    private void RetryLater(Table table, byte[] from, byte[] to, int rows) => _failedRead = () =>
    {
        var left = rows;
        _backend?.Scan(table, from, to, (_, _) => --left > 0);
    };

    // A read that fails only once is no reason for a rebuild. Without room for one, the store keeps taking writes.
    private StoreException? RepairableDamage()
    {
        try
        {
            _failedRead?.Invoke();
            _failedRead = null;
            return null;
        }
        catch (StoreException e)
        {
            var noRoom = new StoreBuilder(folder, options).WhyNoRoom(StoreState.Read(this)?.Figures ?? default);
            if (noRoom is null) return e;
            _warning = $"{e.Message} and cannot be rebuilt: {noRoom}";
            return null;
        }
    }

    private void Reopen()
    {
        _failedRead = null;
        folder.FinishReplacement();
        try
        {
            _backend = folder.OpenBackend(options.Engine, isReadOnly: false);
        }
        finally
        {
            _backend ??= folder.OpenBackend(options.Engine, isReadOnly: true);
        }
    }

    private void CloseBackend(Action then)
    {
        _backend?.Interrupt();
        _gate.EnterWriteLock();
        try
        {
            lock (_snapshots)
            {
                foreach (var snapshot in _snapshots) snapshot.Dispose();
                _snapshots.Clear();
            }
            _backend?.Dispose();
            _backend = null;
            _lastCommit.Dispose();
            then();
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

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit) =>
            disk.Scan(rows, table, from, to, visit);

        public void Dispose()
        {
            lock (disk._snapshots)
            {
                if (disk._snapshots.Remove(rows)) rows.Dispose();
            }
        }
    }
}
