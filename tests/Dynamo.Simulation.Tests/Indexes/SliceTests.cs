using Dynamo.Core.Indexes;
using Dynamo.Protocol;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class SliceTests
{
    [Fact]
    public void Lookups_share_one_read_of_the_cursor() => Run(
        s =>
        {
            var index = new IndexStage(s, isDeclared: true);
            var cursor = IndexCostTests.IndexCursor(s).ToStorageKey();
            index.Put("ada", 1);
            index.CatchUp();
            s.Wait(3);
            var cursorReads = 0;
            var reader = new IndexStage(s, isDeclared: true, s.Cluster.Client("new", resendsPuts: false));
            s.Cluster.World.Arrived += (_, message) =>
                cursorReads += (message as ClientBatch)?.Requests.Count(request => request is GetRequest && request.Key == cursor) ?? 0;

            for (var lookup = 0; lookup < 10; lookup++) Assert.Equal("ada", reader.Find());

            Assert.Equal(1, cursorReads);
        });

    [Fact]
    public void The_owners_serve_a_catch_up_and_the_caller_reads_no_feed() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        index.CatchUp();
        s.Wait(3);
        var (caller, polls) = (s.Cluster.World.Network.Process("consumer"), 0);
        s.Cluster.World.Arrived += (process, message) => polls += process == caller && message is FeedPolled ? 1 : 0;

        foreach (var (count, key) in Keys(10).Index())
        {
            index.Put(key, count);
            index.CatchUp();
            Assert.Equal(count + 1, index.Find().Split(' ').Length);
        }

        Assert.Equal(0, polls);
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void The_slices_of_a_dead_owner_are_taken_over_and_the_whole_cursor_skips_none() => Run(
        s =>
        {
            var index = new IndexStage(s, isDeclared: true);
            index.CatchUp();
            foreach (var (round, node) in s.Nodes.Index())
            {
                s.Cluster.Kill(node, losesTail: false);
                s.Put(Keys(20, $"r{round}"), IndexStage.Json(round));
                s.Wait(8);
                Assert.Equal(20 * (round + 1), index.Find().Split(' ').Length);
                s.Cluster.Start(node);
                s.Wait(5);
            }
            Assert.Equal(IndexState.Current, index.State);
        },
        nodes: 4);

    [Fact]
    public void An_index_whose_entries_and_cursor_were_deleted_is_built_again() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        index.Put("ada", 1);
        index.CatchUp();
        s.Wait(3);

        foreach (var key in s.Cluster.Run(s.Client.ListAsync(IndexBucket.Of(s.Client.Datacenter!)).ToArrayAsync().AsTask(), Limit))
            s.Cluster.Finish(s.Client.RemoveAsync(key));
        s.Wait(25);

        Assert.Equal("ada", index.Find());
    });
}
