using Dynamo.Bench.Large;
using Dynamo.Cli.Bench;
using Dynamo.Client;

namespace Dynamo.Bench.Ranges;

/// <summary>The rows of `ranges`. The loads that it compares take turns on one cluster.</summary>
/// <param name="sets">Sets of equal counts.</param>
internal sealed class RangesTable(LoadedSystem system, ItemSet[] sets, CancellationToken cancellation)
{
    /// <summary>The ratio of one set's items to the plain keys.</summary>
    public const int ItemsPerPlainKey = 5;

    private const int PageSize = 20;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(2);

    public async Task RunAsync(int rounds)
    {
        Console.WriteLine("| Operation | Per second (µs of CPU each: nodes + client) | Rate ratio | CPU ratio |");
        Console.WriteLine("|---|---|---|---|");
        await LoadAsync();
        // The gets of all batches stay below the client's limit of requests in flight.
        system.InFlight = 16;
        foreach (var set in sets) await ReadAsync(set, rounds);
        Console.WriteLine($"\nRequests that were retried: {system.Retries}");
    }

    // Plain keys are spread over the whole load, so they meet the same store sizes and compactions.
    private async Task LoadAsync()
    {
        // The first quarter mostly measures the JIT compiler, and each other quarter is a phase.
        const int Parts = Phases.Count + 1;
        var (plain, items) = (new Throughput[Parts], Array.ConvertAll(sets, _ => new Throughput[Parts]));
        var chunks = Turns.Chunks(0, sets[0].Count).ToArray();
        foreach (var (turn, (from, to)) in chunks.Index())
        {
            var part = turn * Parts / chunks.Length;
            foreach (var (index, set) in sets.Index())
            {
                items[index][part] += await system.ForEachNumberAsync(from, to, item => system.Dynamo.PutAsync(
                    set.KeyOf(set.Scrambled(item)), BenchValue.Next(system.Data.ValueBytes), DynamoContext.None));
            }
            plain[part] += await system.LoadAsync(to / ItemsPerPlainKey);
        }
        await system.SettleAsync();
        var baseline = new Phases(plain[1..]);
        Row("Insert of a plain key", baseline, baseline);
        foreach (var (set, parts) in sets.Zip(items))
            Row($"Insert into a collection of {set.Size:N0}", new(parts[1..]), baseline);
    }

    private async Task ReadAsync(ItemSet set, int rounds)
    {
        (string Name, Func<int, Task> Read)[] reads =
        [
            ("Batch get", first => GetAsync(set, first)),
            ("Page forwards", first => QueryAsync(set, first, isDescending: false)),
            ("Page backwards", first => QueryAsync(set, first, isDescending: true)),
        ];
        var (totals, starts) = (Array.ConvertAll(reads, _ => new Throughput[Phases.Count]), set.Size - PageSize + 1);
        // Round 0 is the warm-up.
        for (var round = 0; round <= Phases.Count * rounds; round++)
        {
            foreach (var (index, (_, read)) in reads.Index())
            {
                var turn = await system.RunOnNumbersAsync(
                    Task.Delay(Turn, cancellation), set.Count / set.Size * starts,
                    place => read((place / starts * set.Size) + (place % starts)));
                if (round > 0) totals[index][(round - 1) / rounds] += turn;
            }
        }
        foreach (var ((name, _), total) in reads.Zip(totals))
            Row($"{name}, {PageSize} of {set.Size:N0}", new(total), new(totals[0]));
    }

    private async Task GetAsync(ItemSet set, int first)
    {
        var keys = Enumerable.Range(first, PageSize).Select(set.KeyOf);
        if (!(await system.Dynamo.GetBatchAsync(keys)).All(got => got.IsFound))
            throw new BenchException($"the batch from {set.KeyOf(first)} lacks an item");
    }

    // Only the start is bounded, as in "the latest 20".
    private async Task QueryAsync(ItemSet set, int first, bool isDescending)
    {
        var (query, last) = (new DynamoQuery(set.CollectionOf(first)) { Limit = PageSize }, first + PageSize - 1);
        query = isDescending ? query with { To = set.SortOf(last), Descending = true }
            : query with { From = set.SortOf(first) };
        var items = await system.Dynamo.QueryAsync(query).ToListAsync(CancellationToken.None);
        if (items.Count != PageSize || items[^1].Sort != set.SortOf(isDescending ? first : last))
            throw new BenchException($"the page at {set.KeyOf(first)} is wrong");
    }

    private static void Row(string name, Phases measured, Phases baseline) => Console.WriteLine(
        $"| {name} | {measured} | {measured.Median.PerSecond / baseline.Median.PerSecond:0.00} "
        + $"| {CpuOfEach(measured.Median) / CpuOfEach(baseline.Median):0.00} |");

    private static double CpuOfEach(Throughput total) => (total.NodeCpu + total.ClientCpu).TotalSeconds / total.Operations;
}
