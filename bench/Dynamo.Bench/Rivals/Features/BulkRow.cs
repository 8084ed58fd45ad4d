using System.Security.Cryptography;
using Dynamo.Bench.Large;

namespace Dynamo.Bench.Rivals;

/// <summary>A row of `rivals` that times one job over many records.</summary>
/// <param name="Id">Its name in `--rows`.</param>
internal sealed record BulkRow(string Id, string Title)
{
    // A backup copies all data, so it comes before the rows that add more.
    public static IReadOnlyList<BulkRow> All { get; } =
    [
        new("export", "Records exported"),
        new("backup", "Records backed up"),
        new("restore", "Records restored"),
        new("import", "Records imported"),
        new("write-all", "Records stored by WriteAllAsync"),
        new("feed", "Events read from a feed"),
        new("range-delete", "Items deleted by range"),
    ];

    /// <summary>Writes the records as CSV.</summary>
    /// <returns>The file's path.</returns>
    public static string WriteCsv(string folder, DataSet data)
    {
        var path = Path.Combine(folder, "records.csv");
        var lines = Enumerable.Range(0, data.Records)
            .Select(record => $"{DataSet.KeyOf(record)},{RandomNumberGenerator.GetHexString(data.RecordBytes)}");
        File.WriteAllLines(path, lines.Prepend("k,v"));
        return path;
    }
}

/// <summary>The jobs of the <see cref="BulkRow"/>s in one system.</summary>
internal interface IBulkJobs : IAsyncDisposable
{
    /// <summary>Sets up one run of a row, which is not timed.</summary>
    /// <param name="name">A new name for the bucket, table or file of this run.</param>
    Task<Func<Task>> PrepareAsync(string row, string name);
}
