namespace Dynamo.Bench.Rivals;

/// <summary>A row of `rivals`.</summary>
/// <param name="Id">Its name in `--rows`.</param>
/// <param name="Request">One request, given a key of the data set.</param>
internal sealed record RivalsRow(string Id, string Title, Func<Contender, string, Task> Request)
{
    // Inserts come late, because they grow the faster systems more.
    public static IReadOnlyList<RivalsRow> All { get; } =
    [
        new("get", "Gets", (contender, key) => contender.GetAsync(key)),
        new("zipf-get", "Zipfian gets", (contender, key) => contender.GetAsync(key)) { IsSkewed = true },
        new("lone-get", "A lone get, ms", (contender, key) => contender.GetAsync(key)) { IsLone = true },
        new("lone-put", "A lone put, ms", (contender, _) => contender.InsertAsync()) { IsLone = true },
        new("update", "Read-modify-writes", (contender, key) => contender.UpdateAsync(key)),
        new("session", "Sessions, a get and a set", (contender, _) => contender.UseSessionAsync()) { NeedsCache = true },
        new("zipf-import", "Zipfian gets after an import", (contender, key) => contender.GetAsync(key))
        {
            IsSkewed = true,
            FollowsImport = true,
        },
        new("insert", "Inserts", (contender, _) => contender.InsertAsync()),
    ];

    /// <summary>One request is in flight, and the row shows its median latency.</summary>
    public bool IsLone { get; private init; }

    /// <summary>The keys have a Zipfian distribution. Otherwise it is uniform.</summary>
    public bool IsSkewed { get; private init; }

    /// <summary>Between the warm-up and the first phase, each system gets as many new keys as it was loaded with.</summary>
    public bool FollowsImport { get; private init; }

    public bool NeedsCache { get; private init; }

    public bool AppliesTo(Contender contender) => contender.HasCache || !NeedsCache;
}
