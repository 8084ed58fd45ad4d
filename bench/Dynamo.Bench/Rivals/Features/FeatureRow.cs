namespace Dynamo.Bench.Rivals;

/// <summary>A row of `rivals` with a data set of its own.</summary>
/// <param name="Id">Its name in `--rows`.</param>
internal sealed record FeatureRow(string Id, string Title, int InFlight)
{
    public const int Keys = 20_000, Items = 10_000, Page = 20, Sets = 64, SetSize = 1000;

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
        new("listing", "Listings of 20,000 keys", 1),
        new("lookup", "Index lookups of 20 records", 16),
        new("indexed-overwrite", "Overwrites in an indexed bucket", 64),
    ];
}

/// <summary>The requests of the <see cref="FeatureRow"/>s in one system.</summary>
internal interface IFeatures : IAsyncDisposable
{
    /// <summary>Loads a row's data.</summary>
    /// <returns>One request, given a random number below <see cref="FeatureRow.Keys"/>. Null: the system lacks the feature.</returns>
    Task<Func<int, Task>?> PrepareAsync(string row);
}
