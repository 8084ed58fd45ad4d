using System.Globalization;
using System.Text.RegularExpressions;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.RocksDb;

/// <param name="Bytes">Includes the garbage.</param>
/// <param name="GarbageBytes">Records that compactions have found overwritten or deleted.</param>
internal readonly record struct BlobFile(long Number, long Bytes, long GarbageBytes)
{
    /// <summary>Includes the garbage.</summary>
    public long Records { get; init; }

    public string Name => $"{Number:D6}.blob";
}

/// <summary>The files that hold a store's large records, and the policy for collecting their garbage.</summary>
/// <param name="Files">Oldest first, which is the only order in which RocksDB collects them.</param>
/// <param name="TableBytes">The table files of the records. Each pass of a collection rewrites them all.</param>
internal sealed partial record BlobFiles(IReadOnlyList<BlobFile> Files, long TableBytes)
{
    private const long MinGarbageBytes = 32 << 20;
    private const int MinFilesToMerge = 1000;
    private const int MaxBacklog = 8;

    public static BlobFiles None { get; } = new([], 0);

    public long Bytes { get; } = Files.Sum(file => file.Bytes);

    /// <summary>The bytes of records for each byte of a table file.</summary>
    public double Expansion => 1 + ((double)Bytes / Math.Max(1, TableBytes));

    /// <summary>The number of the newest file with garbage, or 0.</summary>
    public long NewestWithGarbage => Files.LastOrDefault(file => file.GarbageBytes > 0).Number;

    [GeneratedRegex(
        @"^blob_file_number: (?<number>\d+) total_blob_count: (?<records>\d+) total_blob_bytes: (?<bytes>\d+) "
        + @".*? garbage_blob_bytes: (?<garbage>\d+)",
        RegexOptions.Multiline,
        -1)]
    private static partial Regex Line { get; }

    /// <param name="listing">The property rocksdb.sstables: the C API has no other list of blob files.</param>
    /// <exception cref="InvalidDataException">A file's line is incomplete, so its garbage would stay unnoticed.</exception>
    public static BlobFiles Parse(string listing, long tableBytes)
    {
        var lines = Line.Matches(listing);
        if (lines.Count != listing.AsSpan().Count("blob_file_number:"))
            throw new InvalidDataException("RocksDB's list of blob files is incomplete");
        var files = lines.Select(line =>
            new BlobFile(Field(line, "number"), Field(line, "bytes"), Field(line, "garbage"))
            {
                Records = Field(line, "records"),
            });
        return new([.. files], tableBytes);

        static long Field(Match line, string name) => long.Parse(line.Groups[name].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Garbage may reach a third of the live data, and less on a disk that is filling up.</summary>
    /// <param name="replacedBytes">
    /// The large records that writes have replaced since all records were last compacted. Some may be compressed, never
    /// have been flushed or have been found already, so this number alone never makes a pass move live records.
    /// </param>
    /// <param name="spareBytes">Free disk space beyond the reserve.</param>
    /// <param name="fileBytes">The size of a full file.</param>
    public BlobGarbage Garbage(long replacedBytes, long spareBytes, long fileBytes)
    {
        var found = Files.Sum(file => file.GarbageBytes);
        var hidden = Math.Min(replacedBytes, Bytes - found);
        var garbage = found + hidden;
        var room = Math.Max(spareBytes, LiveBytes(garbage) / 50);
        var backlog = (int)Math.Clamp((2.0 * garbage / Math.Max(room, MinGarbageBytes)) - 2, 0, MaxBacklog);
        // A flush makes a file even for one large record, and each file takes a descriptor.
        if (found > Limit(found) || Files.Count > MinFilesToMerge + (8 * LiveBytes(found) / fileBytes))
            return new(garbage, GarbageStep.Collect, backlog);
        // Each search rewrites all table files, so it waits for a quarter of the limit.
        var isSearchDue = garbage > Limit(garbage) && hidden > Limit(garbage) / 4;
        return isSearchDue ? new(garbage, GarbageStep.Find, backlog) : new(garbage, GarbageStep.None, Backlog: 0);

        long LiveBytes(long dead) => Bytes - dead + TableBytes;

        long Limit(long dead) =>
            Math.Max(LiveBytes(dead) / 50, Math.Min(spareBytes, Math.Max(MinGarbageBytes, LiveBytes(dead) / 3)));
    }

    /// <summary>The number of oldest files that one pass empties. Their live records are on disk twice meanwhile.</summary>
    /// <param name="newest">The number of the last file that may be taken.</param>
    /// <param name="reservedBytes">The disk space that the reserve keeps for a pass.</param>
    public int FilesInPass(long newest, long reservedBytes, long spareBytes)
    {
        // A larger pass pays only where it saves rewrites of large table files.
        var room = Math.Max(reservedBytes, Math.Min(4 * TableBytes, spareBytes / 2));
        return Files
            .TakeWhile((file, i) => file.Number <= newest && ((room -= file.Bytes - file.GarbageBytes) >= 0 || i == 0))
            .Count();
    }
}
