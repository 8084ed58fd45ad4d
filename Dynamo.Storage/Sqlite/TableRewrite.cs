using Dynamo.Core.Storage;

namespace Dynamo.Storage.Sqlite;

/// <summary>
/// Copies the live rows into a spare table that then replaces the store's table. SQLite leaves the bytes of deleted and
/// moved rows in the unused parts of its pages, and only new pages are free of them. VACUUM would stop all commits.
/// </summary>
/// <param name="writer">The connection that commits.</param>
/// <param name="writing">Held by each commit, and by each step of the rewrite.</param>
/// <param name="interrupted">Set once the store closes.</param>
internal sealed class TableRewrite(Connection writer, Lock writing, ManualResetEventSlim interrupted)
{
    public const string Columns = "(t INTEGER, k BLOB, v BLOB NOT NULL, PRIMARY KEY (t, k)) WITHOUT ROWID";

    private const long StepBytes = 4 << 20;
    private const int MaxLogResets = 20;
    private const string DropTriggers = "DROP TRIGGER IF EXISTS spare_put; DROP TRIGGER IF EXISTS spare_delete";
    private static readonly TimeSpan LogResetPause = TimeSpan.FromMilliseconds(400);

    /// <summary>Leaves the former rows in the spare table. A crash at any point leaves the store's table whole.</summary>
    /// <returns>False: a reader holds the write-ahead log, which would grow by the whole copy.</returns>
    public bool TryReplaceTable()
    {
        try
        {
            // Temporary triggers end with the connection, so no later start keeps the spare table current.
            Execute($"""
                CREATE TABLE spare {Columns};
                CREATE TEMP TRIGGER spare_put AFTER INSERT ON store
                    BEGIN INSERT OR REPLACE INTO spare VALUES (new.t, new.k, new.v); END;
                CREATE TEMP TRIGGER spare_delete AFTER DELETE ON store
                    BEGIN DELETE FROM spare WHERE t = old.t AND k = old.k; END
                """);
            if (!TryInSteps("store", "INSERT OR IGNORE INTO spare SELECT * FROM store", TryEmptyLog)) return false;
            SwapTables();
            return true;
        }
        finally
        {
            Execute(DropTriggers);
        }
    }

    public bool HasSpareTable()
    {
        lock (writing)
        {
            using var find = writer.Prepare("SELECT 1 FROM sqlite_master WHERE name = 'spare'");
            return find.HasRow();
        }
    }

    /// <summary>Drops the spare table, also one that an interrupted rewrite has left.</summary>
    /// <param name="tryEndStep">False leaves the rest of the table.</param>
    public bool TryDropSpareTable(Func<bool> tryEndStep)
    {
        if (!HasSpareTable()) return true;
        Execute(DropTriggers);
        if (!TryInSteps("spare", "DELETE FROM spare", tryEndStep)) return false;
        Execute("DROP TABLE spare");
        return true;
    }

    /// <summary>Truncates the write-ahead log, which has former versions of pages.</summary>
    /// <returns>False: a reader has used the log for about ten seconds.</returns>
    public bool TryEmptyLog()
    {
        for (var tries = 0; tries < MaxLogResets; tries++)
        {
            ThrowIfInterrupted();
            lock (writing)
                if (writer.TryTruncateLog()) return true;
            interrupted.Wait(LogResetPause);
        }
        return false;
    }

    private void SwapTables()
    {
        lock (writing)
        {
            writer.Execute("BEGIN IMMEDIATE");
            try
            {
                writer.Execute($"""
                    {DropTriggers};
                    ALTER TABLE store RENAME TO former;
                    ALTER TABLE spare RENAME TO store;
                    ALTER TABLE former RENAME TO spare;
                    COMMIT
                    """);
            }
            catch (StoreException) when (writer.IsInTransaction)
            {
                writer.Execute("ROLLBACK");
                throw;
            }
        }
    }

    /// <summary>Runs a statement on one range of a table's rows after the other, so that commits get their turns.</summary>
    /// <param name="sql">Without its WHERE clause.</param>
    /// <param name="tryEndStep">False ends the steps early.</param>
    private bool TryInSteps(string table, string sql, Func<bool> tryEndStep)
    {
        var after = new RowKey(-1, [0]);
        while (tryEndStep())
        {
            ThrowIfInterrupted();
            lock (writing)
            {
                if (FindEndOfStep(table, after) is not { } last) return true;
                using var step = writer.Prepare($"{sql} WHERE (t, k) > (?1, ?2) AND (t, k) <= (?3, ?4)");
                step.Bind(1, after.Table).Bind(2, after.Key).Bind(3, last.Table).Bind(4, last.Key).Run();
                after = last;
            }
        }
        return false;
    }

    /// <returns>Null: no row follows.</returns>
    private RowKey? FindEndOfStep(string table, RowKey after)
    {
        using var rows = writer.Prepare($"SELECT t, k, length(v) FROM {table} WHERE (t, k) > (?1, ?2) ORDER BY t, k");
        rows.Bind(1, after.Table).Bind(2, after.Key);
        RowKey? last = null;
        for (var bytes = 0L; bytes < StepBytes && rows.Step();)
        {
            last = new RowKey(rows.Number(0), rows.Blob(1).ToArray());
            bytes += last.Key.Length + rows.Number(2);
        }
        return last;
    }

    private void Execute(string sql)
    {
        lock (writing) writer.Execute(sql);
    }

    private void ThrowIfInterrupted()
    {
        if (interrupted.IsSet) throw new StoreException("the store was closed") { IsOfDisk = true };
    }

    private sealed record RowKey(long Table, byte[] Key);
}
