using Dynamo.Core.Wire;
using Dynamo.Storage.Sqlite;

namespace Dynamo.Storage.Legacy;

/// <summary>
/// Every release reads a folder's format number from store.db. Up to format 4 that file was the whole store. Now it
/// holds only the number, so that an older release refuses the folder and does not start an empty store beside it.
/// </summary>
internal static class FormatMarker
{
    public const string FileName = "store.db";
    public const int Current = 5;
    public const int Oldest = 2;

    /// <summary>The current format, from its first item or feed on.</summary>
    public const int Extended = 6;

    /// <summary>A RocksDB store that may have blob files.</summary>
    public const int Blobs = 7;

    /// <returns>Null: the file is missing, or an older release crashed while creating it.</returns>
    public static int? Read(string file) => Read(file, name => Connection.Open(name, mayCreate: false));

    /// <summary>See <see cref="Connection.OpenUntouched"/>.</summary>
    /// <inheritdoc cref="Read(string)"/>
    public static int? ReadUntouched(string file) => Read(file, Connection.OpenUntouched);

    /// <param name="engine">The engine whose files are beside the marker, or null.</param>
    /// <returns>The end of a sentence about the store; null: this program reads it.</returns>
    public static string? WhyUnreadable(int? format, string? engine)
    {
        if (format is > Blobs or < Oldest) return $"has format {format}; this program reads {Oldest} to {Blobs}";
        return format < Current && engine is not null
            ? $"has files of two stores: {FileName} of format {format}, and those of {engine}"
            : null;
    }

    private static int? Read(string file, Func<string, Connection> open)
    {
        if (new FileInfo(file) is not { Exists: true, Length: > 0 }) return null;
        using var connection = open(file);
        connection.KeepsLog = true;
        if (!connection.HasRows("sqlite_master")) return null;
        var row = connection.Prepare("SELECT value FROM meta WHERE name = 'store'");
        return row.Step() ? ByteReader.OfLent(row.Blob(0)).Int() : null;
    }

    /// <summary>Durably makes older releases refuse the folder. Call before the format is first used.</summary>
    /// <returns>The marked format, which may have been higher already.</returns>
    public static int Raise(string file, int needed)
    {
        var format = Read(file);
        if (format >= needed) return format.Value;
        if (format is null)
        {
            // A damaged marker may have its table without the row.
            File.Delete(file);
            Write(file);
        }
        using var connection = Connection.Open(file, mayCreate: false);
        connection.Execute($"""
            PRAGMA synchronous = EXTRA; PRAGMA fullfsync = ON;
            UPDATE meta SET value = x'{needed:x2}' WHERE name = 'store';
            """);
        return needed;
    }

    public static void Write(string file)
    {
        using var connection = Connection.Open(file, mayCreate: true);
        connection.Execute($"""
            PRAGMA journal_mode = OFF; PRAGMA fullfsync = ON; BEGIN;
            CREATE TABLE meta (name TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
            INSERT INTO meta VALUES ('store', x'{Current:x2}');
            COMMIT;
            """);
    }
}
