using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>Faults that other stores have had in their change feeds.</summary>
public sealed class FeedPitfallTests
{
    [Fact]
    public void A_node_that_is_down_or_restarts_does_not_rewind_the_feed() => Run(s =>
    {
        s.Put(Keys(100));
        s.CatchUp();
        foreach (var node in s.Nodes)
        {
            s.Cluster.Kill(node, losesTail: false);
            s.Wait(5);
            var missed = Keys(5, $"{node.Id}-");
            s.Put(missed);
            Assert.Equal(missed, s.CatchUp().Order());
            s.Cluster.Start(node);
            s.Await(() => node.Engine!.Figures.Keys == s.Copy.Count);
            Assert.Equal(missed, s.CatchUp().Order());
        }
    });

    [Fact]
    public void After_a_join_only_the_moved_keys_repeat() => Run(
        s =>
        {
            s.Put(Keys(100));
            s.CatchUp();
            var joiner = s.Cluster.Nodes[^1];
            s.ChangeRing((null, joiner));
            string[] moved = [.. Keys(100).Where(key => s.PrimariesOf(key).Contains(joiner))];
            Assert.InRange(moved.Length, 1, 80);
            Assert.Equal(moved, s.CatchUp().Order());
        },
        nodes: 4, spares: 1);

    [Theory]
    [InlineData(18, false, false)]
    [InlineData(19.7, false, false)] // Past the cursor's deadline, but the nodes still retain the tombstone, and renew it.
    [InlineData(21.5, false, true)]
    [InlineData(30, false, true)]
    [InlineData(0, true, false)]
    [InlineData(90, true, true)]
    public void A_consumer_that_returns_gets_the_delete_or_is_told_that_its_cursor_has_expired(
        double away, bool replacesAllNodes, bool isExpired) => Run(
        s =>
        {
            s.Put(["doomed", "kept"]);
            s.CatchUp();
            s.Remove("doomed");
            if (replacesAllNodes) s.ChangeRing([.. s.Cluster.Nodes.Take(3).Zip(s.Cluster.Nodes.Skip(3))]);
            s.Wait(away);
            Assert.Equal(isExpired ? 0 : 3, s.CopiesOf("doomed"));
            if (isExpired)
            {
                Assert.Equal("cursor-expired", Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp()).Code);
                s.Cursor = DynamoWatch.Beginning;
                s.Copy.Clear();
            }
            s.CatchUp();
            Assert.Equal(["kept"], s.Copy.Keys);
        },
        spares: replacesAllNodes ? 3 : 0, retention: replacesAllNodes ? 60 : 20);

    [Fact]
    public void A_consumer_that_reaches_only_an_isolated_node_gets_an_error_and_is_never_caught_up() => Run(s =>
    {
        s.CatchUp();
        var (network, marks) = (s.Cluster.World.Network, 0);
        foreach (var other in s.Nodes[1..])
        {
            network.Cut("consumer", other.Id.Name);
            network.Cut(s.Nodes[0].Id.Name, other.Id.Name);
        }
        network.Cut("writer", s.Nodes[0].Id.Name);
        s.Wait(10);
        s.Put(["unseen"]);

        var watch = new DynamoWatch(Bucket) { From = s.Cursor };
        var error = Assert.Throws<DynamoQuorumException>(() =>
            s.Cluster.Finish(s.FollowAsync(watch, page => marks += page.IsCaughtUp ? 1 : 0)));
        Assert.Equal((0, 2, 1), (marks, error.Needed, error.Had));
        Assert.Contains("partition 0", error.Message, StringComparison.Ordinal);

        // The one node relays once it reaches the others again.
        foreach (var other in s.Nodes[1..]) network.Heal(s.Nodes[0].Id.Name, other.Id.Name);
        s.Wait(10);
        Assert.Equal(["unseen"], s.CatchUp());
    });

    [Fact]
    public void The_expiry_of_each_sibling_is_an_event() => Run(s =>
    {
        foreach (var (value, ttl) in new[] { ("a"u8.ToArray(), 3), ("b"u8.ToArray(), 8) })
            s.Cluster.Finish(s.Client.PutAsync("k", value, DynamoContext.None, new(Ttl: TimeSpan.FromSeconds(ttl))));
        var states = new List<string>();
        _ = s.FollowAsync(new(Bucket), page => states.AddRange(page.Changes.Select(change => TextOf(change.Result))));
        s.Wait(12);
        Assert.Equal(["a,b", "b", ""], states);
    });

    [Fact]
    public void A_write_that_was_stamped_an_hour_ago_arrives_when_its_hints_do() => Run(
        s =>
        {
            s.Put(Keys(20));
            s.CatchUp();
            var (owner, fallback) = (s.PrimariesOf("late")[0], s.Nodes.Except(s.PrimariesOf("late")).First());
            var write = new Write(CausalContext.Empty, "old"u8.ToArray(), false, 0, s.Cluster.World.TrueTimeMs - 3_600_000);
            var set = VersionSet.Of(write, new(new(new StoreId(1), 1), 1));
            s.Cluster.Kill(owner, losesTail: false);
            s.Cluster.Finish(fallback.Engine!.WriteAsync(
                [new MergeIn(new(StorageKey.Of("late"), owner.Id), set, ConflictMode.Siblings)]));
            s.Wait(5);
            Assert.Empty(s.CatchUp());
            s.Cluster.Start(owner);
            s.Await(() => fallback.Engine.Figures.Hints == 0);
            Assert.Equal(["late"], s.CatchUp());
        },
        nodes: 5);

    [Fact]
    [Trait("Level", "Soak")]
    public void Requests_scale_with_members_and_changes_and_not_with_the_time_away() => Run(s =>
    {
        const int Changes = 5000;
        s.CatchUp();
        var set = VersionSet.Of(new Write(CausalContext.Empty, "v"u8.ToArray(), false, 0, 0), new(new(new StoreId(1), 1), 1));
        foreach (var keys in Keys(Changes).Chunk(700))
        {
            foreach (var node in s.Nodes)
                s.Cluster.Finish(node.Engine!.WriteAsync(
                    [.. keys.Select(k => new MergeIn(new(StorageKey.Of(k)), set, ConflictMode.Siblings))]));
        }
        s.Wait(60);
        var requests = 0;
        s.Cluster.World.Arrived = (_, message) => requests += message is FeedRequest ? 1 : 0;
        Assert.Equal(Changes, s.CatchUp().Count);
        // Three polls and four reads for each page of rows.
        Assert.InRange(requests, 1, 7 * (1 + (Changes / FeedRead.MaxKeys)));

        _ = s.FollowAsync(new(Bucket) { From = s.Cursor }, _ => { });
        s.Wait(1);
        requests = 0;
        s.Wait(40);
        Assert.InRange(requests, 1, 3 * (1 + (40_000 / FeedPoll.MaxWaitMs)));
    });

    [Fact]
    public void A_consumer_that_stops_under_load_holds_up_no_write_and_no_reaping() => Run(
        s =>
        {
            var pages = s.Consumer.WatchAsync(new(Bucket)).GetAsyncEnumerator();
            Assert.True(s.Cluster.Run(pages.MoveNextAsync().AsTask(), Limit));
            for (var round = 0; round < 10; round++) s.Put(Keys(50), $"{round}");
            foreach (var key in Keys(50)) s.Remove(key);
            Assert.All(s.Nodes, node =>
                Assert.InRange(node.Engine!.Feeds.Read(Bucket, default, new([]), 1000)!.Rows.Length, 1, 50));
            s.Wait(20);
            Assert.All(s.Nodes, node => Assert.Equal(0, node.Engine!.Figures.Keys));
            Assert.Throws<DynamoCursorExpiredException>(() =>
            {
                while (s.Cluster.Run(pages.MoveNextAsync().AsTask(), Limit))
                    Assert.DoesNotContain(pages.Current.Changes, c => !c.IsGone);
            });
        },
        retention: 10);
}
