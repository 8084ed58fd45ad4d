using System.Collections.Concurrent;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Sqlite;

/// <summary>One SQLite file in WAL mode: a connection that writes, and one for each concurrent read.</summary>
internal sealed class SqliteBackend : IBackend
{
    public const string FileName = "store.sqlite";

    private const long CheckpointBytes = 16 << 20;

    private readonly string _file;
    private readonly bool _isSalvage;
    private readonly Lock _writing = new();
    private readonly ManualResetEventSlim _interrupted = new();
    private readonly Session _writer;
    private readonly TableRewrite _rewrite;
    private readonly ConcurrentBag<Session> _readers = [];
    private readonly bool _isWritable;
    private volatile StoreException? _checkpointError;
    private volatile bool _hasUnfinishedCompaction;
    private int _snapshots;

    public SqliteBackend(string folder, OpenMode mode)
    {
        _file = Path.Combine(folder, FileName);
        _isSalvage = mode == OpenMode.Salvage;
        var isReadOnly = mode != OpenMode.Writable;
        // SQLite would delete the write-ahead log of an empty file.
        if (isReadOnly && new FileInfo(_file) is not { Exists: true, Length: > 0 })
            throw StoreErrors.Damaged(_file, "the file is missing or empty");
        // Small pages would put most of each 1 KB value on an overflow page. Automatic checkpoints fail silently.
        _writer = new Session(_file, _isSalvage, isReadOnly ? null : $"""
            PRAGMA page_size = 16384; PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL;
            PRAGMA fullfsync = ON; PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = {CheckpointBytes};
            PRAGMA cache_size = -16384; PRAGMA temp_store = MEMORY;
            CREATE TABLE IF NOT EXISTS store {TableRewrite.Columns};
            """);
        _rewrite = new TableRewrite(_writer.Connection, _writing, _interrupted);
        _isWritable = !isReadOnly;
        _hasUnfinishedCompaction = _isWritable && _rewrite.HasSpareTable();
    }

    public (long NeededBytes, long TemporaryBytes) WorkSpace => (3 * CheckpointBytes, 0);

    private long LogBytes => new FileInfo($"{_file}-wal") is { Exists: true } log ? log.Length : 0;

    public byte[]? Get(Table table, byte[] key)
    {
        byte[]? value = null;
        Read(session => value = session.Get(table, key));
        return value;
    }

    public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) =>
        Read(session => session.Scan(table, from, to, visit, isReversed));

    public void Write(RowBatch batch, bool sync)
    {
        lock (_writing)
        {
            _writer.Write(batch, sync);
            CheckpointIfDue();
        }
    }

    public IRowReader Snapshot()
    {
        var session = new Session(_file, _isSalvage, setUp: null);
        session.Connection.Execute("BEGIN; SELECT 1 FROM sqlite_master");
        Interlocked.Increment(ref _snapshots);
        session.Closed = () => Interlocked.Decrement(ref _snapshots);
        return session;
    }

    public void Compact(long spareBytes)
    {
        // A compaction that throws is not resumed.
        _hasUnfinishedCompaction = false;
        _hasUnfinishedCompaction = !TryCompact();
    }

    public string? Scrub(long spareBytes)
    {
        // Freed pages are zeroed, and those that are free already are cut off, so that the copy reuses no old bytes.
        lock (_writing) _writer.Connection.Execute("PRAGMA secure_delete = ON");
        try
        {
            return Rewrite(spareBytes);
        }
        finally
        {
            lock (_writing) _writer.Connection.Execute("PRAGMA secure_delete = OFF");
        }
    }

    public BlobGarbage CheckGarbage(long replacedBytes, long spareBytes)
    {
        if (!_isWritable || Volatile.Read(ref _snapshots) > 0) return default;
        // Only commits shrink the log otherwise, and a full disk refuses them.
        var isDue = _hasUnfinishedCompaction || LogBytes > Math.Max(2 * CheckpointBytes, spareBytes);
        return isDue ? new(Bytes: 0, GarbageStep.Collect, Backlog: 0) : default;
    }

    public void CollectGarbage(GarbageStep step, long spareBytes) => Compact(spareBytes);

    public void Interrupt() => _interrupted.Set();

    public StoreException? CheckHealth() => _checkpointError;

    public void Dispose()
    {
        while (_readers.TryTake(out var reader)) reader.Dispose();
        _writer.Dispose();
        _interrupted.Dispose();
    }

    /// <returns>False: a reader holds the write-ahead log, which would grow by every page that is freed or moved.</returns>
    private bool TryCompact()
    {
        if (!_rewrite.TryDropSpareTable(TryBoundLog)) return false;
        // In steps of 4 MiB, so that commits get their turns.
        while (!_interrupted.IsSet && TryBoundLog())
        {
            lock (_writing)
            {
                _writer.Connection.Execute("PRAGMA incremental_vacuum(256); PRAGMA wal_checkpoint(PASSIVE)");
                if (!_writer.HasFreePages) return true;
            }
        }
        return false;
    }

    private bool TryBoundLog()
    {
        lock (_writing) _writer.Connection.Execute("PRAGMA wal_checkpoint(PASSIVE)");
        return LogBytes <= CheckpointBytes || _rewrite.TryEmptyLog();
    }

    private string? Rewrite(long spareBytes)
    {
        var before = new FileInfo(_file).Length;
        if (!TryCompact()) return Postpone();
        var bytes = new FileInfo(_file).Length;
        var freed = Math.Max(0, before - bytes);
        if (spareBytes < bytes - freed)
            return $"a rewrite of {FileName} needs {(bytes >> 20) + 1} MiB of free space beyond dynamo.storage.reserve";
        return _rewrite.TryReplaceTable() && TryCompact() && _rewrite.TryEmptyLog() ? null : Postpone();

        string Postpone()
        {
            _hasUnfinishedCompaction = true;
            return _interrupted.IsSet ? "the store was closed" : StoreErrors.BackupRuns;
        }
    }

    private void CheckpointIfDue()
    {
        try
        {
            if (LogBytes > CheckpointBytes) _writer.Connection.Execute("PRAGMA wal_checkpoint(PASSIVE)");
        }
        catch (StoreException e)
        {
            _checkpointError = e;
        }
    }

    private void Read(Action<Session> read)
    {
        if (!_readers.TryTake(out var session)) session = new Session(_file, _isSalvage, setUp: null);
        try
        {
            read(session);
        }
        finally
        {
            _readers.Add(session);
        }
    }

    /// <summary>One connection. SQLite has no checksums, so each value ends with one.</summary>
    private sealed class Session : IRowReader
    {
        private const string InRange = "FROM store WHERE t = ?1 AND k >= ?2 AND k < ?3";

        private readonly string _file;
        private readonly ByteWriter _value = new();
        private readonly Statement _scan;
        private readonly Statement _put;
        private readonly Statement _delete;
        private readonly Statement _reverseScan;
        private readonly Statement _freePages;

        /// <param name="setUp">Null: the connection only reads.</param>
        public Session(string file, bool isSalvage, string? setUp)
        {
            _file = file;
            Connection = isSalvage ? Connection.OpenUntouched(file) : Connection.Open(file, mayCreate: setUp is not null);
            try
            {
                Connection.KeepsLog = setUp is null;
                if (setUp is not null) Connection.Execute(setUp);
                _scan = Connection.Prepare($"SELECT k, v {InRange} ORDER BY k");
                _reverseScan = Connection.Prepare($"SELECT k, v {InRange} ORDER BY k DESC");
                _put = Connection.Prepare("INSERT OR REPLACE INTO store VALUES (?1, ?2, ?3)");
                _delete = Connection.Prepare($"DELETE {InRange}");
                _freePages = Connection.Prepare("SELECT 1 FROM pragma_freelist_count WHERE freelist_count > 0");
            }
            catch
            {
                Connection.Dispose();
                throw;
            }
        }

        public Connection Connection { get; }

        /// <summary>Called once, when the session is disposed.</summary>
        public Action? Closed { get; set; }

        public bool HasFreePages => _freePages.HasRow();

        public byte[]? Get(Table table, byte[] key)
        {
            byte[]? found = null;
            Scan(table, key, [.. key, 0], (_, value) =>
            {
                found = value.ToArray();
                return false;
            });
            return found;
        }

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false)
        {
            var scan = isReversed ? _reverseScan : _scan;
            try
            {
                scan.Bind(1, (long)table).Bind(2, from).Bind(3, to);
                while (scan.Step())
                    if (!visit(scan.Blob(0), Checksum.Checked(scan.Blob(1), scan.Blob(0)))) return;
            }
            catch (MalformedBytesException e)
            {
                throw StoreErrors.Damaged(_file, e.Message);
            }
            finally
            {
                scan.Reset();
            }
        }

        // A transaction that fails is rolled back when the store reopens the back end.
        public void Write(RowBatch batch, bool sync)
        {
            Connection.Execute($"PRAGMA synchronous = {(sync ? "FULL" : "NORMAL")}; BEGIN IMMEDIATE");
            foreach (var (operation, table, key, value) in batch.Edits)
            {
                _value.Clear();
                _value.Append(operation == RowOperation.Delete ? [.. key, 0] : batch[value]);
                if (operation == RowOperation.Put) Checksum.Append(_value, key);
                var statement = operation == RowOperation.Put ? _put : _delete;
                statement.Bind(1, (long)table).Bind(2, key).Bind(3, _value.Written).Run();
            }
            Connection.Execute("COMMIT");
        }

        public void Dispose()
        {
            Connection.Dispose();
            Closed?.Invoke();
            Closed = null;
        }
    }
}
