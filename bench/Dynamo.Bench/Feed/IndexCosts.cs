using System.Collections.Concurrent;
using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;

namespace Dynamo.Bench.Feed;

/// <summary>A secondary index: the cost of a lookup, the delay until a write is found, and the entries that stay.</summary>
internal sealed class IndexCosts(FeedBench bench) : ITarget
{
    private const string Bucket = "indexed";
    private const int Matches = 20, Rate = 1000, Rewrites = 10;

    // Only some writes are looked up, or the probes would be the main load.
    private const int ProbeEvery = 20;

    private readonly ConcurrentQueue<Task<double>> _probes = [];
    private readonly DynamoIndex<string> _index = IndexOf(bench, Bucket);
    private int _lastKey;

    private int Keys => bench.Size.Backlog / 5;

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Bucket);
        await bench.System.ForEachNumberAsync(0, Keys, key => WriteAsync(Bucket, key, $"{key / Matches}"));
        var clock = Stopwatch.StartNew();
        await _index.CatchUpAsync(bench.Cancellation);
        Console.WriteLine($"An index of {Keys:N0} keys is built at {Keys / clock.Elapsed.TotalSeconds:N0} keys/s.");
        await MeasureLookupsAsync();
        await MeasureDelayAsync();
        await MeasureEntriesAsync();
    }

    async Task ITarget.PutAsync(int key, byte[] value)
    {
        var number = Keys + Interlocked.Increment(ref _lastKey);
        await WriteAsync(Bucket, number, $"new {number}");
        if (number % ProbeEvery == 0) _probes.Enqueue(MsUntilFoundAsync($"new {number}"));
    }

    Task ITarget.GetAsync(int key) => throw new NotSupportedException();

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;

    private static DynamoIndex<string> IndexOf(FeedBench bench, string bucket) =>
        bench.Reader.Bucket(bucket, DynamoCodec.Text).Index("term", value => [value.TrimEnd()]);

    private Task WriteAsync(string bucket, int key, string term) => bench.System.Dynamo.Bucket(bucket, DynamoCodec.Text)
        .OverwriteAsync($"{key}", term.PadRight(bench.System.Data.ValueBytes));

    private async Task MeasureLookupsAsync()
    {
        await bench.System.SettleAsync();
        var (terms, rounds) = (Keys / Matches, new List<(Throughput Lookup, Throughput Batch)>());
        // Round 0 is the warm-up.
        for (var round = 0; round <= bench.Size.Rounds; round++)
        {
            var lookups = await ReadAllAsync(terms, term => _index.FindAsync($"{term}").CountAsync().AsTask());
            var batches = await ReadAllAsync(terms, async term => (await bench.Reader.GetBatchAsync(
                Enumerable.Range(term * Matches, Matches).Select(key => new DynamoKey($"{key}", Bucket)))).Count);
            if (round > 0) rounds.Add((lookups, batches));
        }
        double[] ratios = [.. rounds.Select(round => round.Batch.PerSecond / round.Lookup.PerSecond)];
        Console.WriteLine($"A lookup of {Matches} costs {Markdown.Median(ratios, ratio => ratio):0.00} times a batch get "
            + $"({ratios.Min():0.00} to {ratios.Max():0.00}). Per second: {rounds[^1].Lookup} and {rounds[^1].Batch}.");
    }

    private async Task<Throughput> ReadAllAsync(int terms, Func<int, Task<int>> read)
    {
        var (start, clock) = (bench.Cpu, Stopwatch.StartNew());
        var options = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = bench.Cancellation };
        await Parallel.ForAsync(0, terms, options, async (term, _) =>
        {
            if (await read(term) != Matches) throw new BenchException($"the term {term} does not have {Matches} matches");
        });
        return new(terms, clock.Elapsed, bench.Cpu.Nodes - start.Nodes, bench.Cpu.Client - start.Client);
    }

    private async Task MeasureDelayAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(bench.Cancellation);
        var following = _index.RunAsync(stop.Token);
        double[] ms = [];
        // The first load is the warm-up.
        foreach (var time in (TimeSpan[])[bench.Size.Time / 2, bench.Size.Time])
        {
            _probes.Clear();
            await new OpenLoop(this, valueBytes: 0).RunAsync(new(Operation.Put, 0, 0, time.TotalSeconds, Rate: Rate));
            ms = [.. (await Task.WhenAll(_probes)).Order()];
        }
        await stop.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine($"At {Rate:N0} writes/s, a write is found after p50 {ms[ms.Length / 2]:0} ms, "
            + $"p99 {ms[ms.Length * 99L / 100]:0} ms, max {ms[^1]:0} ms.");
    }

    private async Task<double> MsUntilFoundAsync(string term)
    {
        var clock = Stopwatch.StartNew();
        while (!await _index.FindAsync(term).AnyAsync(bench.Cancellation)) await Task.Delay(10, bench.Cancellation);
        return clock.Elapsed.TotalMilliseconds;
    }

    private async Task MeasureEntriesAsync()
    {
        const string bucket = "rewritten";
        var (index, keys) = (IndexOf(bench, bucket), Keys / 50);
        await bench.Cluster.AddFeedAsync(bucket);
        for (var round = 0; round <= Rewrites; round++)
        {
            await bench.System.ForEachNumberAsync(0, keys, key => WriteAsync(bucket, key, $"{round} {key}"));
            await index.CatchUpAsync(bench.Cancellation);
        }
        var (first, second) = (await index.SweepAsync(bench.Cancellation), await index.SweepAsync(bench.Cancellation));
        Console.WriteLine($"After {Rewrites} rewrites of {keys:N0} keys, a sweep deletes {first.Deleted:N0} entries, "
            + $"and leaves {(double)(second.Kept + second.Deleted) / keys:0.000} per match.\n");
    }
}
