using Dynamo.Client;
using Dynamo.Core.Errors;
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
    public void A_new_consumer_of_a_feed_that_is_lost_with_a_disk_is_told_that_there_is_none() => Run(
        s =>
        {
            var cutOff = s.Nodes[2];
            foreach (var other in s.Nodes[..2]) s.Cluster.World.Network.Cut(cutOff.Id.Name, other.Id.Name);
            s.Wait(10);
            s.Cluster.Finish(s.Admin.SetFeedAsync(cutOff.Address, Bucket, TimeSpan.FromSeconds(600), FeedStage.Timeout));
            s.Settings = new(Timeout: TimeSpan.FromSeconds(20));
            var following = s.FollowAsync(new(Bucket), _ => Assert.Fail("a minority has served a page"));
            s.Wait(3);
            Assert.False(following.IsCompleted, "the script no longer reaches its case");
            s.Wipe(cutOff);
            s.Cluster.World.Network.Heal();
            Assert.Equal(FailureCodes.NoFeed, Assert.ThrowsAny<DynamoException>(() => s.Cluster.Finish(following)).Code);
        },
        retention: 0);

    [Fact]
    public void A_lapsed_cursor_of_a_feed_that_a_recovery_has_discarded_expires() => Run(s =>
    {
        s.Wait(5);
        var copies = Array.ConvertAll(s.Nodes, node => node.Disk.Copy());
        s.SetFeed(10);
        s.CatchUp();
        Recover(s.Cluster, copies);
        Assert.Throws<DynamoCursorExpiredException>(() => s.CatchUp());
    });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(0, "the feed was turned on again")]
    [InlineData(3600, "the cluster was rebuilt, or recovered from copies")]
    public void A_recovery_expires_the_cursors_of_a_feed_that_was_set_after_the_copies(int copied, string cause) => Run(
        s =>
        {
            s.Wait(5);
            var copies = Array.ConvertAll(s.Nodes, node => node.Disk.Copy());
            s.SetFeed(600);
            s.Put(["lost"]);
            s.CatchUp();
            Recover(s.Cluster, copies);
            if (copied == 0) s.SetFeed(600);
            AssertExpired(s, cause);
        },
        retention: copied);

    [Fact]
    [Trait("Level", "Soak")]
    public void A_recovered_site_takes_the_setting_of_its_linked_site_and_expires_no_cursor_there() => Links.TwoSites.Run(s =>
    {
        s.Link();
        s.Finish(s.East.Admin.SetFeedAsync(s.East.Contact, Bucket, TimeSpan.FromHours(2), Limit));
        s.Wait(8);
        var copies = s.East.Cluster.Members.Select(node => node.Disk.Copy()).ToArray();
        s.Finish(s.West.Admin.SetFeedAsync(s.West.Contact, Bucket, TimeSpan.FromHours(1), Limit));
        s.Wait(8);
        var (lost, kept) = (CatchUp(s.East, DynamoWatch.Beginning), CatchUp(s.West, DynamoWatch.Beginning));
        s.Cut();
        Recover(s.East.Cluster, copies);
        s.Wan.Heal();
        s.Finish(s.East.Admin.MergeCopiesAsync(s.East.Contact, Limit));
        s.Sync();
        s.Wait(8);
        Assert.All([s.East, s.West], site => Assert.Equal(3_600_000, site.Cluster.State.BucketTable[Bucket].Feed.RetentionMs));
        Assert.Throws<DynamoCursorExpiredException>(() => CatchUp(s.East, lost));
        CatchUp(s.West, kept);
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_first_feed_that_is_turned_on_here_and_adopted_from_a_linked_site_keeps_its_cursors() => Links.TwoSites.Run(s =>
    {
        s.Link();
        var nodes = s.East.Cluster.Members.ToArray();
        foreach (var other in nodes[..2]) s.World.Network.Cut(nodes[2].Id.Name, other.Id.Name);
        s.World.Network.Cut(s.East.Cluster.NameOf("c1"), nodes[2].Id.Name);
        s.Wait(10);
        s.Finish(s.East.Admin.SetFeedAsync(nodes[0].Address, Bucket, TimeSpan.FromHours(1), Limit));
        var cursor = CatchUp(s.East, DynamoWatch.Beginning);
        s.Wait(15);
        Assert.True(nodes[2].State.BucketTable[Bucket].Feed.IsOn, "the script no longer reaches its case");
        s.World.Network.Heal();
        s.Wait(20);
        CatchUp(s.East, cursor);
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
    [Trait("Level", "Soak")]
    public void A_link_keeps_the_cursors_and_either_site_can_still_change_the_setting() => Links.TwoSites.Run(s =>
    {
        foreach (var site in new[] { s.East, s.West })
        {
            s.Finish(site.Admin.SetFeedAsync(site.Contact, Bucket, TimeSpan.FromHours(1), Limit));
            s.Wait(2);
        }
        var cursor = CatchUp(s.East, DynamoWatch.Beginning);
        s.Link();
        s.Wait(8);
        foreach (var (site, hours) in new[] { (s.East, 2), (s.West, 3), (s.East, 1) })
        {
            cursor = CatchUp(s.East, cursor);
            s.Finish(site.Admin.SetFeedAsync(site.Contact, Bucket, TimeSpan.FromHours(hours), Limit));
            s.Wait(8);
            Assert.All([s.East, s.West], any => Assert.Equal(hours * 3_600_000, any.Cluster.State.BucketTable[Bucket].Feed.RetentionMs));
        }
        Assert.Throws<DynamoCursorExpiredException>(() => CatchUp(s.East, cursor));
    });

    private static string CatchUp(Links.TwoSites.Side site, string from) => site.Cluster.Run(
        site.Client.WatchAsync(new(Bucket) { From = from, UntilCaughtUp = true }).LastAsync().AsTask(), Limit).Cursor;

    private static void Recover(SimCluster cluster, Action[] copies)
    {
        var nodes = cluster.Members.ToArray();
        foreach (var node in nodes) cluster.Kill(node, losesTail: false);
        foreach (var attach in copies) attach();
        foreach (var node in nodes) cluster.Start(node);
        cluster.InitSoon(fromCopies: true);
        cluster.World.RunFor(TimeSpan.FromSeconds(20));
    }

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
