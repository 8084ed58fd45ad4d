using System.Runtime.InteropServices;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using SQLitePCL;

namespace Dynamo.Storage.Sqlite;

/// <summary>One raw SQLite connection; used by one thread at a time. Errors become <see cref="StoreException"/>s that name the file.</summary>
internal sealed class Connection : IDisposable
{
    // Connections of one process share the log's index in its memory, which saves each read and each commit its file locks. No other process can open the store meanwhile.
    private static readonly string? Locking = OperatingSystem.IsWindows() ? null : "unix-excl";

    // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE
    private const int NoCheckpointOnClose = 1006;
    private const int BusyTimeoutMs = 5000;
    private const int TruncateTimeoutMs = 100;
    private const int EIO = 5;
    private const int ENXIO = 6;
    private readonly string _file;
    private readonly List<Statement> _statements = [];

    private Connection(string file, sqlite3 handle)
    {
        _file = file;
        Handle = handle;
    }

    public sqlite3 Handle { get; }

    /// <exception cref="StoreException">The file cannot be opened.</exception>
    public static Connection Open(string file, bool mayCreate) =>
        Open(file, file, raw.SQLITE_OPEN_READWRITE | (mayCreate ? raw.SQLITE_OPEN_CREATE : 0), Locking);

    /// <summary>Reads a database that nobody writes to, without creating, changing or locking any file.</summary>
    /// <inheritdoc cref="Open(string, bool)" path="/exception"/>
    public static Connection OpenUntouched(string file)
    {
        // An immutable database ignores its log, and any other would create a missing one.
        var hasLog = new FileInfo($"{file}-wal") is { Exists: true, Length: > 0 };
        var uri = $"file:{Uri.EscapeDataString(Path.GetFullPath(file))}{(hasLog ? "" : "?immutable=1")}";
        var connection = Open(
            file, uri, raw.SQLITE_OPEN_READONLY | raw.SQLITE_OPEN_URI, OperatingSystem.IsWindows() ? "win32-none" : "unix-none");
        connection.KeepsLog = true;
        // Keeps the log's index in memory, and not in a file.
        connection.Execute("PRAGMA locking_mode = EXCLUSIVE");
        return connection;
    }

    private static Connection Open(string file, string name, int flags, string? locking)
    {
        try
        {
            Batteries_V2.Init();
        }
        catch (DllNotFoundException e)
        {
            throw NativeLibraries.LoadFailure("SQLite", "every durable engine needs it, so check the installation", e);
        }
        var code = raw.sqlite3_open_v2(name, out var handle, flags | raw.SQLITE_OPEN_NOMUTEX, locking);
        var connection = new Connection(file, handle);
        try
        {
            connection.Check(code);
            raw.sqlite3_busy_timeout(handle, BusyTimeoutMs);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>True: closed as the store's last connection, it leaves the write-ahead log as it is, and does not bring it into the database.</summary>
    public bool KeepsLog
    {
        set => Check(raw.sqlite3_db_config(Handle, NoCheckpointOnClose, value ? 1 : 0, out _));
    }

    public bool IsInTransaction => raw.sqlite3_get_autocommit(Handle) == 0;

    /// <summary>Moves the write-ahead log into the database, and truncates it.</summary>
    /// <returns>False: a reader still uses the log after a short wait.</returns>
    public bool TryTruncateLog()
    {
        raw.sqlite3_busy_timeout(Handle, TruncateTimeoutMs);
        try
        {
            var code = raw.sqlite3_wal_checkpoint_v2(Handle, "main", raw.SQLITE_CHECKPOINT_TRUNCATE, out _, out _);
            if (code == raw.SQLITE_BUSY) return false;
            Check(code);
            return true;
        }
        finally
        {
            raw.sqlite3_busy_timeout(Handle, BusyTimeoutMs);
        }
    }

    /// <summary>Finalizes a statement before the connection closes.</summary>
    public void Release(Statement statement)
    {
        if (_statements.Remove(statement)) statement.Close();
    }

    public void Execute(string sql) => Check(raw.sqlite3_exec(Handle, sql));

    public Statement Prepare(string sql)
    {
        Check(raw.sqlite3_prepare_v3(Handle, sql, raw.SQLITE_PREPARE_PERSISTENT, out var statement));
        var prepared = new Statement(this, statement);
        _statements.Add(prepared);
        return prepared;
    }

    /// <param name="table">A table's name, and a condition if there is one.</param>
    public bool HasRows(string table) => Prepare($"SELECT 1 FROM {table} LIMIT 1").HasRow();

    /// <exception cref="StoreException">The code is an error.</exception>
    public void Check(int code)
    {
        if (code is raw.SQLITE_OK or raw.SQLITE_ROW or raw.SQLITE_DONE) return;
        // SQLite reports a read that fails with one of these errors as corruption. Only errno tells the two apart.
        if (!OperatingSystem.IsWindows() && Marshal.GetLastSystemError() is (EIO or ENXIO) and var errno)
        {
            Marshal.SetLastSystemError(0);
            throw StoreErrors.DiskFailed(_file, Marshal.GetPInvokeErrorMessage(errno));
        }
        var (message, cause) = (raw.sqlite3_errmsg(Handle).utf8_to_string(), raw.sqlite3_extended_errcode(Handle));
        throw (code & 0xff) is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB
            ? StoreErrors.Damaged(_file, message)
            : StoreErrors.DiskFailed(_file, $"{message}, SQLite error {cause}");
    }

    public void Dispose()
    {
        // A statement left open would keep the write-ahead log behind after the close.
        foreach (var statement in _statements) statement.Close();
        _statements.Clear();
        raw.sqlite3_close_v2(Handle);
    }
}

/// <summary>A prepared statement: bind, step, read, and always reset.</summary>
internal sealed class Statement(Connection connection, sqlite3_stmt handle) : IDisposable
{
    public Statement Bind(int place, long value)
    {
        connection.Check(raw.sqlite3_bind_int64(handle, place, value));
        return this;
    }

    public Statement Bind(int place, ReadOnlySpan<byte> value)
    {
        connection.Check(raw.sqlite3_bind_blob(handle, place, value));
        return this;
    }

    public Statement Bind(int place, string value)
    {
        connection.Check(raw.sqlite3_bind_text(handle, place, value));
        return this;
    }

    /// <returns>True when there is a row; after the last one the statement is reset.</returns>
    public bool Step()
    {
        var code = raw.sqlite3_step(handle);
        if (code == raw.SQLITE_ROW) return true;
        raw.sqlite3_reset(handle);
        connection.Check(code);
        return false;
    }

    public bool HasRow()
    {
        var isThere = Step();
        Reset();
        return isThere;
    }

    /// <summary>For a statement that returns no rows.</summary>
    public void Run()
    {
        while (Step())
        {
        }
    }

    public void Reset() => raw.sqlite3_reset(handle);

    public long Number(int column) => raw.sqlite3_column_int64(handle, column);

    /// <summary>Valid until the next step or reset.</summary>
    public ReadOnlySpan<byte> Blob(int column) => raw.sqlite3_column_blob(handle, column);

    public void Close() => raw.sqlite3_finalize(handle);

    public void Dispose() => connection.Release(this);
}
