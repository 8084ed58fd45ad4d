namespace Dynamo.Bench.Rivals;

/// <summary>A row of `rivals`.</summary>
/// <param name="Id">Its name in `--rows`.</param>
/// <param name="Request">One request, given a uniformly chosen key of the data set.</param>
internal sealed record RivalsRow(string Id, string Title, Func<Contender, string, Task> Request)
{
    // Inserts come late, because they grow the faster systems more.
    public static IReadOnlyList<RivalsRow> All { get; } =
    [
        new("get", "Gets", (contender, key) => contender.GetAsync(key)),
        new("lone-get", "A lone get, ms", (contender, key) => contender.GetAsync(key)) { IsLone = true },
        new("lone-put", "A lone put, ms", (contender, _) => contender.InsertAsync()) { IsLone = true },
        new("update", "Read-modify-writes", (contender, key) => contender.UpdateAsync(key)),
        new("session", "Sessions, a get and a set", (contender, _) => contender.UseSessionAsync()) { NeedsCache = true },
        new("insert", "Inserts", (contender, _) => contender.InsertAsync()),
    ];

    /// <summary>One request is in flight, and the row shows its median latency.</summary>
    public bool IsLone { get; private init; }

    public bool NeedsCache { get; private init; }

    public bool AppliesTo(Contender contender) => contender.HasCache || !NeedsCache;
}
