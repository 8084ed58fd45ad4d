using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;

namespace Dynamo.Bench.Feed;

/// <summary>A secondary index: the time to build it, and the delay until a write is found.</summary>
internal sealed class IndexCosts(FeedBench bench) : IndexBench(bench)
{
    private const string Bucket = "indexed";

    private readonly DynamoIndex<string> _index = IndexOf(bench, 0);

    public async Task RunAsync()
    {
        await Bench.Cluster.AddFeedAsync(Bucket);
        await Bench.System.ForEachNumberAsync(0, Keys, key => WriteAsync(key, $"{key / Matches}"));
        var builds = await Bench.RepeatAsync(Keys, repeat => IndexOf(Bench, repeat).CatchUpAsync(Bench.Cancellation));
        Console.WriteLine($"Indexed {Keys:N0} existing keys at {builds.PerSecond} a second.");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Bench.Cancellation);
        var following = _index.RunAsync(stop.Token);
        await MeasureDelayAsync(term => _index.FindAsync(term).AnyAsync(Bench.Cancellation));
        await stop.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static DynamoIndex<string> IndexOf(FeedBench bench, int number) =>
        bench.Reader.Bucket(Bucket, DynamoCodec.Text).Index($"term{number}", value => [value.TrimEnd()]);

    protected override Task WriteAsync(int key, string term) => Bench.System.Dynamo.Bucket(Bucket, DynamoCodec.Text)
        .OverwriteAsync($"{key}", term.PadRight(Bench.System.Data.ValueBytes));
}
