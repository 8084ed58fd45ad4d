using Dynamo.Client;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Feeds;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class IndexCostTests
{
    [Fact]
    public void An_insert_costs_one_read_of_the_feed_and_one_blind_put_for_each_index() => Run(s =>
    {
        foreach (var name in new[] { "a", "b", "c" })
            s.Cluster.Finish(s.Admin.DeclareIndexAsync(s.Contact, Bucket, name, new("city"), Limit));
        s.Wait(10);
        var reads = 0;
        s.Cluster.World.Arrived += (_, message) => reads += (message as FeedRead)?.Keys.Length ?? 0;

        s.Put(Keys(60), IndexStage.Json(1));
        s.Wait(2);

        Assert.InRange(reads, 1, 66);
        Assert.All(EntriesOf(s), entry => Assert.Equal(1, entry.Clock.Vector.Single().Count));
        Assert.Equal(180, EntriesOf(s).Count());
    });

    [Fact]
    public void Updates_and_restarts_leave_an_entry_with_one_value() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        foreach (var node in s.Nodes)
        {
            s.Put(Keys(10), IndexStage.Json(1));
            s.Wait(0.2);
            s.Cluster.Kill(node, losesTail: false);
            s.Cluster.Start(node);
            s.Wait(8);
        }
        s.Put(Keys(10), IndexStage.Json(1));
        s.Wait(2);

        Assert.Equal(10, index.Find().Split(' ').Length);
        Assert.All(EntriesOf(s), entry => Assert.Single(entry.Siblings));
    });

    [Fact]
    public void An_idle_index_saves_its_cursor_rarely_but_within_twenty_seconds() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        var cursor = IndexCursor(s);
        var saves = new List<int>();
        var last = DynamoContext.None;
        for (var second = 0; second < 60; second++, s.Wait(1))
        {
            var context = s.Cluster.Run(s.Client.GetAsync(cursor), Limit).Context;
            if (context != last) saves.Add(second);
            last = context;
        }

        Assert.InRange(saves.Count, 4, 6);
        Assert.All(saves.Zip(saves.Skip(1)), pair => Assert.InRange(pair.Second - pair.First, 1, 20));
        Assert.Equal(IndexState.Current, index.State);
    });

    internal static DynamoKey IndexCursor(FeedStage s)
    {
        var label = IndexGeneration.Of(s.Cluster.State, Bucket, IndexStage.Name).Label;
        return new($"{Bucket} {IndexStage.Name} {label} cursor", IndexBucket.Of(s.Client.Datacenter!));
    }

    private static IEnumerable<Core.Versioning.VersionSet> EntriesOf(FeedStage s) =>
        from summary in s.Nodes[0].Engine!.ListKeys(KeyRange.All, StorageKey.EncodedStart(IndexBucket.Of(s.Client.Datacenter!), []), 1000)
        where summary.Key.IsItem
        select s.Nodes[0].Engine!.Read(new(summary.Key)).Versions;
}
