using Dynamo.Bench.Large;

namespace Dynamo.Bench.Feed;

/// <summary>What a feed costs inserts. Three buckets take turns.</summary>
internal sealed class FeedWrites(FeedBench bench)
{
    private const string Plain = "plain", Unread = "unread", Followed = "followed";
    private const int KeysPerTurn = Turns.KeysPerTurn;

    private readonly Dictionary<string, int> _keys = new() { [Plain] = 0, [Unread] = 0, [Followed] = 0 };

    public async Task RunAsync()
    {
        await bench.Cluster.AddFeedAsync(Unread);
        await bench.Cluster.AddFeedAsync(Followed);
        Console.WriteLine($"| Operation | {Throughput.Heading} | Rate ratio |\n|---|---|---|");
        var inserts = await Turns.AlternateAsync(
            bench.Rounds, [() => InsertAsync(Plain), () => InsertAsync(Unread), InsertFollowedAsync]);
        foreach (var (name, phases) in ((string[])["no feed", "feed", "feed and consumer"]).Zip(inserts))
            Console.WriteLine($"| Insert, {name} | {phases} | {phases.RatioTo(inserts[0])} |");
        Console.WriteLine();
    }

    private Task<Throughput> InsertAsync(string bucket) =>
        bench.System.ForEachNumberAsync(_keys[bucket], _keys[bucket] += KeysPerTurn, key => bench.InsertAsync(bucket, key));

    // The turn lasts until the consumer has every event, so its backlog counts against the writes.
    private async Task<Throughput> InsertFollowedAsync()
    {
        var seen = new SeenKeys(_keys[Followed], _keys[Followed] + KeysPerTurn);
        await using var consumer = await bench.FollowAsync(Followed, seen.Add);
        return await bench.System.TimeAsync(KeysPerTurn, async () =>
        {
            await InsertAsync(Followed);
            await consumer.UntilAsync(() => seen.HasAll, "see every write");
        });
    }
}
