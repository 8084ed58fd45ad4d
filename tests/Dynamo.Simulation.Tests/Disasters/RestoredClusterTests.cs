using Dynamo.Client;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Tombstones;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>A whole restore is a recovery, with or without --merge.</summary>
public sealed class RestoredClusterTests
{
    private static readonly TimeSpan Limit = DisasterSite.Limit;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_volume_that_returns_is_refused_with_its_records_until_an_operator_marks_it(bool merges) =>
        Run((restored, site) =>
        {
            if (merges) site.Work(2);
            Assert.Empty(site.Cluster.Run(restored.StartRestore(merges), Limit).Warnings);
            site.Work(16);
            var later = restored.LaterWrites.Where(key => key.IsDeleteAcknowledged is null).ToArray();
            var node = site.Cluster.Nodes[1];
            Assert.NotEmpty(later);

            restored.StartOnVolume(node);
            site.Wait(12);

            Assert.Contains($"node {node.Id} serves no requests", restored.Operator.Status, StringComparison.Ordinal);
            Assert.All(later, key => Assert.True(site.Serves(node, key.Key)));
            Assert.DoesNotContain(site.Look(), key => key is { IsReadable: true, Entry: { IsDeleteAcknowledged: true, MayRevive: false } });

            restored.PutVolumeBack(node);

            Assert.All(site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));
            Assert.DoesNotContain("recovery", restored.Operator.Status, StringComparison.Ordinal);
        });

    [Fact]
    public void A_refused_volume_makes_no_member_refill_although_it_knows_later_lives_of_them() => Run((restored, site) =>
    {
        var (cluster, old) = (site.Cluster, site.Cluster.Nodes[2]);
        cluster.Run(restored.StartRestore(merges: false), Limit);
        site.Work(4);

        restored.StartOnVolume(old);
        site.Wait(12);

        Assert.Contains($"node {old.Id} serves no requests", restored.Operator.Status, StringComparison.Ordinal);
        Assert.All(cluster.Members.Where(node => node != old), node => Assert.True(node.Engine!.Gaps.IsEmpty));
        Assert.Contains(site.Look(), key => key.IsReadable);
    }, restartsBeforeLoss: 3);

    [Fact]
    public void The_new_roll_calls_begin_once_and_cost_no_request() => Run((restored, site) =>
    {
        var (cluster, client) = (site.Cluster, site.Cluster.Client("load", resendsPuts: false));
        site.Work(12);
        var former = StampOf(cluster.Nodes[0]);
        Assert.True(former.Call > RollStamp.MaxLag);
        cluster.World.StallsGossip = true;
        cluster.Run(restored.StartRestore(merges: true), Limit);
        var founding = StampOf(cluster.Nodes[1]).Founding;
        Assert.Equal([former.Founding, founding, former.Founding], cluster.Members.Select(node => StampOf(node).Founding));

        for (var i = 0; i < 200; i++, site.Wait(0.05))
        {
            cluster.World.StallsGossip = i < 20;
            var put = client.PutAsync($"load{i}", new byte[1], DynamoContext.None, new RequestSettings(W: 3));
            cluster.Run(put, TimeSpan.FromMilliseconds(200));
        }

        cluster.Run(restored.StartRestore(merges: true), Limit);
        site.Work(4);
        Assert.All(cluster.Members, node => Assert.Equal((founding, true), (StampOf(node).Founding, StampOf(node).Call > RollStamp.MaxLag)));

        static RollStamp StampOf(SimNode node) => new RollCalls(node.FullState).Stamp;
    });

    [Fact]
    public void A_recovery_that_lacks_a_member_is_reported_as_pending_and_ends_when_the_member_returns() => Run((restored, site) =>
    {
        var absent = site.Cluster.Nodes[2];
        site.Cluster.Kill(absent, losesTail: false);
        site.Cluster.Kill(site.Cluster.Nodes[0], losesTail: false);
        site.Cluster.Start(site.Cluster.Nodes[0]);
        site.Wait(10);

        var warning = Assert.Single(site.Cluster.Run(restored.StartRestore(merges: true), Limit).Warnings);
        Assert.StartsWith("the recovery of the ring may be pending", warning, StringComparison.Ordinal);
        site.Wait(8);
        var status = site.Cluster.Run(restored.Operator.Admin.StatusAsync(site.Cluster.Nodes[0].Address, Limit), Limit);
        Assert.Contains(RingRecovery.PendingWarning, status.Warnings);

        site.Cluster.Start(absent);
        site.Wait(10);
        Assert.DoesNotContain(RingRecovery.PendingWarning, restored.Operator.Status, StringComparison.Ordinal);
        Assert.NotEqual(0, RingRecovery.Of(absent.FullState).Epoch);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_recovery_after_a_restore_keeps_the_new_clusters_cursors(bool merges) => Run((restored, site) =>
    {
        var cluster = site.Cluster;
        cluster.Finish(restored.Operator.Admin.SetFeedAsync(cluster.Nodes[0].Address, "orders", TimeSpan.FromHours(1), Limit));
        var feed = cluster.State.FeedOf("orders");

        cluster.Run(restored.StartRestore(merges), Limit);
        site.Wait(10);

        Assert.NotEqual(0, RingRecovery.Of(cluster.Nodes[0].FullState).Epoch);
        Assert.All(cluster.Members, node => Assert.Equal(feed, node.State.FeedOf("orders")));
    });

    private static void Run(Action<RestoredCluster, DisasterSite> test, int restartsBeforeLoss = 0) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), DisasterSite.OptionsOf(nodes: 3, hasSingle: false));
        cluster.AwaitFounding();
        for (var restarts = 0; restarts < restartsBeforeLoss; restarts++)
        {
            foreach (var node in cluster.Members.ToArray())
            {
                cluster.Kill(node, losesTail: false);
                cluster.Start(node);
                cluster.World.RunFor(TimeSpan.FromSeconds(3));
            }
        }
        var restored = new RestoredCluster(cluster);
        test(restored, restored.Site);
        Assert.Empty(restored.Site.Ledger.Violations);
    });
}
