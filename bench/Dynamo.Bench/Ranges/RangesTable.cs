using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Ranges;

/// <summary>The rows of `ranges`. The loads that it compares take turns on one cluster.</summary>
internal sealed class RangesTable(LoadedSystem system, ItemSet set, CancellationToken cancellation)
{
    private const int PageSize = 20;

    public async Task RunAsync(int rounds)
    {
        Console.WriteLine($"| Operation | {Throughput.Heading} | Rate ratio |\n|---|---|---|");
        await LoadAsync();
        // The gets of all batches stay below the client's limit of requests in flight.
        system.InFlight = 16;
        var reads = await Turns.AlternateAsync(rounds, [
            () => TurnAsync(GetAsync),
            () => TurnAsync(first => QueryAsync(first, isDescending: false)),
            () => TurnAsync(first => QueryAsync(first, isDescending: true)),
        ]);
        foreach (var (name, phases) in ((string[])["Batch get", "Page forwards", "Page backwards"]).Zip(reads))
            Row($"{name} of {PageSize}", phases, reads[0]);
        Console.WriteLine($"\nRequests that were retried: {system.Retries}");
    }

    private async Task LoadAsync()
    {
        // The first quarter mostly measures the JIT compiler, and each other quarter is a phase.
        const int Parts = Spread.Repeats + 1;
        var (plain, items) = (new Throughput[Parts], new Throughput[Parts]);
        var chunks = Turns.Chunks(0, set.Count).ToArray();
        foreach (var (turn, (from, to)) in chunks.Index())
        {
            var part = turn * Parts / chunks.Length;
            items[part] += await system.ForEachNumberAsync(from, to, item =>
                system.Dynamo.PutAsync(set.KeyOf(set.Scrambled(item)), system.Data.NextValue(), DynamoContext.None));
            plain[part] += await system.LoadAsync(to);
        }
        await system.SettleAsync();
        Row("Insert of a plain key", new(plain[1..]), new(plain[1..]));
        Row("Insert of an item", new(items[1..]), new(plain[1..]));
    }

    private Task<Throughput> TurnAsync(Func<int, Task> read) =>
        system.RunOnNumbersAsync(Task.Delay(Turns.Turn, cancellation), set.Count - PageSize + 1, read);

    private async Task GetAsync(int first)
    {
        var keys = Enumerable.Range(first, PageSize).Select(set.KeyOf);
        if (!(await system.Dynamo.GetBatchAsync(keys)).All(got => got.IsFound))
            throw new BenchException($"the batch from {set.KeyOf(first)} lacks an item");
    }

    // Only the start is bounded, as in "the latest 20".
    private async Task QueryAsync(int first, bool isDescending)
    {
        var (query, last) = (new DynamoQuery(set.Collection()) { Limit = PageSize }, first + PageSize - 1);
        query = isDescending ? query with { To = ItemSet.SortOf(last), Descending = true }
            : query with { From = ItemSet.SortOf(first) };
        var items = await system.Dynamo.QueryAsync(query).ToListAsync(CancellationToken.None);
        if (items.Count != PageSize || items[^1].Sort != ItemSet.SortOf(isDescending ? first : last))
            throw new BenchException($"the page at {set.KeyOf(first)} is wrong");
    }

    private static void Row(string name, Phases measured, Phases baseline) =>
        Console.WriteLine($"| {name} | {measured} | {measured.RatioTo(baseline)} |");
}
