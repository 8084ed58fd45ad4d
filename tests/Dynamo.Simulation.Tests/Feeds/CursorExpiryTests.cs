using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>A cursor expires only if a change may be lost, and the error names the cause.</summary>
public sealed class CursorExpiryTests
{
    [Fact]
    public void A_retention_that_is_raised_in_time_saves_a_cursor_through_restarts() => Run(
        s =>
        {
            LeaveAndDelete(s);
            s.SetFeed(120);
            s.Wait(50);
            foreach (var node in s.Nodes) s.Cluster.Kill(node, losesTail: false);
            s.Cluster.Start(s.Nodes[0]);
            s.Wait(5);
            Assert.IsNotType<DynamoCursorExpiredException>(Assert.ThrowsAny<DynamoException>(() => s.CatchUp()));
            s.Cluster.Start(s.Nodes[1]);
            s.Wait(10);
            Assert.Equal(["k"], s.CatchUp());
            Assert.Empty(s.Copy);
        },
        retention: 20);

    [Theory]
    [InlineData(WireMutation.None, false)]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.CursorsAlwaysRenewed, false)]
    public void A_retention_that_is_raised_after_a_reaping_saves_none(WireMutation rule, bool changesRing) => Run(
        s =>
        {
            s.Cluster.World.Mutation = rule;
            LeaveAndDelete(s);
            while (s.CopiesOf("k") > 0) s.Wait(1);
            s.SetFeed(3600);
            // The members' ages start again.
            if (changesRing) s.ChangeRing((null, s.Cluster.Nodes[^1]));
            if (rule == WireMutation.None) AssertExpired(s, "the consumer fell behind by more than the feed's retention");
            else Assert.Empty(s.CatchUp());
        },
        spares: 1, retention: 20);

    [Fact]
    public void A_feed_that_both_sides_of_a_partition_turn_on_keeps_its_cursors() => Run(
        s =>
        {
            var cutOff = s.Nodes[2];
            foreach (var other in s.Nodes[..2]) s.Cluster.World.Network.Cut(cutOff.Id.Name, other.Id.Name);
            s.Cluster.World.Network.Cut("consumer", cutOff.Id.Name);
            s.Wait(10);
            s.SetFeed(600);
            s.CatchUp();
            s.Cluster.Finish(s.Admin.SetFeedAsync(cutOff.Address, Bucket, TimeSpan.FromSeconds(600), FeedStage.Timeout));
            s.Cluster.World.Network.Heal();
            s.Wait(20);
            Assert.Empty(s.CatchUp());
        },
        retention: 0);

    [Fact]
    public void A_lapsed_cursor_of_a_feed_that_a_recovery_has_discarded_expires() => Run(s =>
    {
        s.Wait(5);
        var copies = Array.ConvertAll(s.Nodes, node => node.Disk.Copy());
        s.SetFeed(10);
        s.CatchUp();
        foreach (var node in s.Nodes) s.Cluster.Kill(node, losesTail: false);
        foreach (var attach in copies) attach();
        foreach (var node in s.Nodes) s.Cluster.Start(node);
        s.Wait(20);
        Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp());
    });

    [Fact]
    public void The_error_names_one_cause() => Run(s =>
    {
        s.CatchUp();
        s.SetFeed(600);
        AssertExpired(s, "the feed's retention was shortened");
        s.SetFeed(null);
        s.SetFeed(600);
        AssertExpired(s, "the feed was turned on again");
        s.Wipe(s.Nodes[..2]);
        s.Wait(20);
        AssertExpired(s, "a majority of some partition's primaries lost data");
    });

    [Fact]
    public void A_link_keeps_the_cursors_and_either_site_can_still_change_the_setting() => Links.TwoSites.Run(s =>
    {
        foreach (var site in new[] { s.East, s.West })
        {
            s.Finish(site.Admin.SetFeedAsync(site.Contact, Bucket, TimeSpan.FromHours(1), Limit));
            s.Wait(2);
        }
        var cursor = CatchUp(DynamoWatch.Beginning);
        s.Link();
        s.Wait(8);
        foreach (var (site, hours) in new[] { (s.East, 2), (s.West, 3), (s.East, 1) })
        {
            cursor = CatchUp(cursor);
            s.Finish(site.Admin.SetFeedAsync(site.Contact, Bucket, TimeSpan.FromHours(hours), Limit));
            s.Wait(8);
            Assert.All([s.East, s.West], any => Assert.Equal(hours * 3_600_000, any.Cluster.State.BucketTable[Bucket].Feed.RetentionMs));
        }
        Assert.Throws<DynamoCursorExpiredException>(() => CatchUp(cursor));

        string CatchUp(string from) => s.East.Cluster.Run(
            s.East.Client.WatchAsync(new(Bucket) { From = from, UntilCaughtUp = true }).LastAsync().AsTask(), Limit).Cursor;
    });

    private static void LeaveAndDelete(FeedStage s)
    {
        s.Put(["k"]);
        s.CatchUp();
        s.Remove("k");
    }

    private static void AssertExpired(FeedStage s, string cause)
    {
        var error = Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp());
        Assert.Contains($"because {cause}:", error.Message, StringComparison.Ordinal);
        s.Cursor = DynamoWatch.Beginning;
        s.CatchUp();
    }
}
