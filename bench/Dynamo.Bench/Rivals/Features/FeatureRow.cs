namespace Dynamo.Bench.Rivals;

/// <summary>A row of `rivals` with a data set of its own.</summary>
/// <param name="Id">Its name in `--rows`.</param>
internal sealed record FeatureRow(string Id, string Title, int InFlight)
{
    public const int Keys = 20_000, Items = 10_000, Page = 20, Batch = 100, Sets = 64, SetSize = 1000;
    public const int Readings = 100_000, Series = 10_000, WritesPerSecond = 1000;
    public const int ColdItemBytes = 1000, ColdItemsPerCollection = 1000;

    /// <summary>Each of the <see cref="Items"/> indexed records has one of these terms.</summary>
    public const int Terms = Items / Page;

    public static IReadOnlyList<FeatureRow> All { get; } =
    [
        new("hot-update", "Updates of one linearizable key", 16),
        new("hot-ledger", "The same with a ledger", 16),
        new("overwrite", "Overwrites", 64),
        new("counter", "Increments", 64),
        new("set-get", "Gets of a set of 1,000", 8),
        new("map-get", "Gets of a map of 1,000", 8),
        new("map-update", "Increments in such a map", 8),
        new("query", "Queries of 20 items", 64),
        new("query-writes", "The same beside overwrites", 64) { Request = "query", Writes = "item-overwrite" },
        new("latest", "The latest 20 items, beside appends", 64) { Writes = "append" },
        new("cold-query", "Queries on four times the cache", 64),
        new("batch-get", "Gets of 100 keys in a batch", 8),
        new("count", "Counts of 100,000 items", 1),
        new("sum", "Sums of 100,000 items", 1),
        new("filter", "Filters that keep 1,000 of them", 1),
        new("listing", "Listings of 20,000 keys", 1),
        new("lookup", "Index lookups of 20 records", 16),
        new("lookup-writes", "The same beside overwrites", 16) { Request = "lookup", Writes = "indexed-overwrite" },
        new("indexed-overwrite", "Overwrites in an indexed bucket", 64),
    ];

    /// <summary>The request that is measured.</summary>
    public string Request { get; private init; } = Id;

    /// <summary>The request that runs beside it, <see cref="WritesPerSecond"/> times a second. Null: none does.</summary>
    public string? Writes { get; private init; }

    /// <summary>A hundredth of the <see cref="Readings"/> have each kind.</summary>
    public static string ReadingOf(int number) => $$"""{"kind":"k{{number % 100}}","units":{{number % 977}},"meter":"meter-7"}""";

    /// <summary>So many collections take over four times the record cache, which is at most a tenth of a small node.</summary>
    public static int ColdCollections(int memoryMiB) => memoryMiB * 2 / 5;
}

/// <summary>The requests of the <see cref="FeatureRow"/>s in one system.</summary>
internal interface IFeatures : IAsyncDisposable
{
    /// <summary>Loads a row's data.</summary>
    /// <returns>One request, given a random number below <see cref="FeatureRow.Keys"/>. Null: the system lacks the feature.</returns>
    Task<Func<int, Task>?> PrepareAsync(string row);
}
