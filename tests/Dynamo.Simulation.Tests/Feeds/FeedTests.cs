using System.Text;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>The rules of feeds that need a scripted course of events.</summary>
public sealed class FeedTests
{
    [Fact]
    public void A_bucket_with_data_gets_a_feed_and_only_a_longer_retention_keeps_the_cursors() => Run(
        s =>
        {
            s.Put(Keys(1100));
            s.Remove("k00000");
            Assert.Equal("no-feed", Assert.Throws<DynamoBadRequestException>(() => s.CatchUp()).Code);
            s.SetFeed(60);
            s.CatchUp();
            Assert.Equal(Keys(1100)[1..], s.Copy.Keys);
            s.Wait(1);
            var feed = Assert.Single(s.Cluster.Run(s.Admin.FeedsAsync(s.Contact, FeedStage.Timeout), Limit));
            Assert.Equal((Bucket, 60, 3, 0),
                (feed.Bucket, feed.Retention.TotalSeconds, feed.RetainedTombstones, feed.Indexing.Count));

            s.SetFeed(120);
            s.CatchUp();
            s.SetFeed(60);
            Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp());
            s.SetFeed(null);
            Assert.Contains(
                "turned off", Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp()).Message, StringComparison.Ordinal);
            s.Wait(8);
            Assert.Equal(0, s.CopiesOf("k00000"));
            Assert.All(s.Nodes, node => Assert.Empty(node.Engine!.Feeds.All));
            Assert.Throws<DynamoBadRequestException>(() => s.SetFeed(9));
        },
        retention: 0);

    [Fact]
    public void A_feed_that_only_one_node_has_heard_of_is_unavailable_and_its_cursor_stays_valid() => Run(
        s =>
        {
            s.Put(["k"]);
            foreach (var other in s.Nodes[1..]) s.Cluster.World.Network.Cut(s.Nodes[0].Id.Name, other.Id.Name);
            s.SetFeed(600);
            var error = Assert.Throws<DynamoQuorumException>(() => s.CatchUp());
            Assert.Contains("partition", error.Message, StringComparison.Ordinal);
            s.Cluster.World.Network.Heal();
            s.Wait(10);
            Assert.Equal(["k"], s.CatchUp());
        },
        retention: 0);

    [Fact]
    [Trait("Level", "Soak")]
    public void A_prefix_selects_keys_and_items_and_binds_the_cursor() => Run(s =>
    {
        s.Put(["a1", "b1"]);
        s.Cluster.Finish(s.Client.OverwriteAsync(new DynamoKey("a2") { Sort = "x" }, "v"u8.ToArray()));
        s.Cluster.Finish(s.Client.OverwriteAsync(new DynamoKey("a3", "other"), "v"u8.ToArray()));
        Assert.Equal(["a1", "a2[x]"], s.CatchUp("a").Order());
        Assert.Equal("bad-cursor", Assert.Throws<DynamoBadRequestException>(() => s.CatchUp("b")).Code);
        s.Cursor = s.Cursor[..^2];
        Assert.Equal("bad-cursor", Assert.Throws<DynamoBadRequestException>(() => s.CatchUp("a")).Code);
    });

    [Fact]
    public void A_consumer_that_starts_now_gets_no_history_even_from_a_node_that_was_down() => Run(
        s =>
        {
            s.Put(Keys(10, "old"));
            s.Wait(20);
            s.Cluster.Kill(s.Nodes[2], losesTail: false);
            s.Cursor = DynamoWatch.Now;
            Assert.Empty(s.CatchUp());
            s.Put(["new"]);
            s.Cluster.Start(s.Nodes[2]);
            s.Wait(5);
            s.Cluster.Kill(s.Nodes[0], losesTail: false);
            Assert.Equal(["new"], s.CatchUp());
        },
        retention: 30);

    [Fact]
    public void A_wiped_node_is_read_from_the_beginning_of_its_new_index() => Run(s =>
    {
        s.Put(Keys(3));
        s.Wait(1);
        s.CatchUp();
        // The third node never gets this key, and the first is down when the consumer returns.
        s.Cluster.Kill(s.Nodes[2], losesTail: false);
        s.Put(["unread"]);
        s.Wipe(s.Nodes[1]);
        s.Cluster.Start(s.Nodes[2]);
        s.Await(() => s.Nodes[1].Engine!.Gaps.IsEmpty);
        s.Cluster.Kill(s.Nodes[0], losesTail: false);
        Assert.Equal([.. Keys(3), "unread"], s.CatchUp().Order());
    });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    public void The_loss_of_a_majority_of_replicas_expires_the_cursors(int n, int wiped) => Run(s =>
    {
        var options = BucketOptions.Default with { Quorum = new QuorumRules(n, 1, wiped) };
        s.Cluster.Finish(s.Admin.SetBucketAsync(s.Contact, Bucket, options, FeedStage.Timeout));
        s.Wait(20);
        var primaries = s.PrimariesOf("k");
        s.Cluster.World.StallsRepair = true;
        foreach (var node in primaries[..wiped]) s.Store(node, "k", Value("v", store: 1));
        s.CatchUp();
        Assert.Equal(["k"], s.Copy.Keys);
        foreach (var node in primaries[wiped..])
            s.Cluster.Finish(node.Engine!.WriteAsync([new DropIf(new(StorageKey.Of("k")), Value("v", store: 1))]));
        s.Cluster.World.StallsRepair = false;
        s.Wipe(primaries[..wiped]);
        s.Wait(20);
        Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp());
    });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(3, 1, 0, false)]
    [InlineData(3, 1, 1, true)]
    [InlineData(3, 2, 0, true)]
    [InlineData(5, 2, 0, true)]
    public void A_removal_without_handoff_expires_the_cursors_if_it_costs_a_majority(
        int nodes, int removed, int wiped, bool isExpired) => Run(
        s =>
        {
            s.Put(Keys(10));
            s.CatchUp();
            SimNode[] dead = [.. s.PrimariesOf("k").Take(removed)];
            foreach (var node in dead) s.Cluster.Kill(node, losesTail: false);
            foreach (var node in dead) node.IsGone = true;
            s.Wipe(s.Nodes[..wiped]);
            s.Wait(10);
            foreach (var node in dead)
                s.Cluster.Finish(s.Admin.StageAsync(s.Contact, node.Id, ChangeKind.ForceRemove, null, FeedStage.Timeout));
            s.Commit();
            Assert.Equal(isExpired, Xunit.Record.Exception(() => s.CatchUp()) is DynamoCursorExpiredException);
        },
        nodes);

    [Fact]
    [Trait("Level", "Soak")]
    public void Every_primary_retains_a_tombstone_by_its_own_running_time_across_restarts() => Run(
        s =>
        {
            s.Put(["k"]);
            s.Remove("k");
            s.Wait(32);
            var last = s.PrimariesOf("k")[^1];
            s.Cluster.Kill(last, losesTail: false);
            s.Wait(20);
            s.Cluster.Start(last);
            s.Wait(20);
            Assert.Equal(3, s.CopiesOf("k"));
            s.Wait(30);
            Assert.Equal(0, s.CopiesOf("k"));
        },
        retention: 60);

    [Fact]
    public void A_consumer_that_keeps_reading_without_catching_up_keeps_its_cursor() => Run(
        s =>
        {
            var pages = s.Consumer.WatchAsync(new(Bucket)).GetAsyncEnumerator();
            var events = 0;
            for (var step = 0; step < 30; step++)
            {
                // Each page of rows ends at its bytes, long before the end of the index.
                for (var i = 0; i < (step == 0 ? 12 : 2); i++)
                    foreach (var node in s.Nodes) s.Store(node, $"{step}-{i}", Value(new string('x', 600_000), store: 1));
                do
                {
                    Assert.True(s.Cluster.Run(pages.MoveNextAsync().AsTask(), Limit));
                    Assert.False(pages.Current.IsCaughtUp);
                }
                while ((events += pages.Current.Changes.Count) < 2 * (step + 1));
                s.Wait(0.7);
            }
        },
        retention: 12);

    [Fact]
    public void Siblings_beyond_one_message_arrive_whole_and_are_written_back_first() => Run(s =>
    {
        s.Cluster.World.StallsRepair = true;
        for (var i = 0; i < 10; i++) s.Store(s.Nodes[i % 2], "k", Value($"{i}".PadRight(1_000_000), store: 1 + (ulong)i));
        s.CatchUp();
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"{i}"), s.Copy["k"].Split(',').Select(value => value.Trim()));
        Assert.InRange(s.Nodes.Count(node => node.Engine!.Read(new(StorageKey.Of("k"))).Versions.Siblings.Length == 10), 2, 3);
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void Linked_sites_share_a_feed_and_its_events_but_not_its_cursors() => Links.TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        s.Finish(s.West.Admin.SetFeedAsync(s.West.Contact, Bucket, TimeSpan.FromSeconds(40), Limit));
        s.Wait(8);
        var (east, west) = (CatchUp(s.East.Client, DynamoWatch.Beginning), CatchUp(s.West.Client, DynamoWatch.Beginning));
        Assert.Equal(("k", "k"), (east.Events, west.Events));
        Assert.Equal("bad-cursor", Assert.Throws<DynamoBadRequestException>(() => CatchUp(s.East.Client, west.Cursor)).Code);

        s.Finish(s.East.Client.RemoveAsync("k"));
        s.Wait(30);
        Assert.Equal("k is gone", CatchUp(s.West.Client, west.Cursor).Events);
        s.Finish(s.East.Admin.SetFeedAsync(s.East.Contact, Bucket, null, Limit));
        s.Wait(15);
        Assert.Throws<DynamoCursorExpiredException>(() => CatchUp(s.West.Client, west.Cursor));
        Assert.Equal((0, 0), (s.East.Records, s.West.Records));

        (string Events, string Cursor) CatchUp(DynamoClient client, string from)
        {
            var pages = s.East.Cluster.Run(
                client.WatchAsync(new(Bucket) { From = from, UntilCaughtUp = true }).ToListAsync().AsTask(), Limit);
            var events = pages.SelectMany(page => page.Changes).Select(c => c.IsGone ? $"{c.Key} is gone" : $"{c.Key}");
            return (string.Join(", ", events), pages[^1].Cursor);
        }
    });
}
