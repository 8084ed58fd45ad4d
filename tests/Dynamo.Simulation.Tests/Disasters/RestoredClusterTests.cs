using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Tombstones;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>The volumes of a lost cluster meet the one that was rebuilt from its backup.</summary>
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

            Assert.Contains("different clusters named", restored.Operator.Status, StringComparison.Ordinal);
            Assert.All(later, key => Assert.True(site.Serves(node, key.Key)));
            Assert.DoesNotContain(site.Look(), key => key is { IsReadable: true, Entry: { IsDeleteAcknowledged: true, MayRevive: false } });

            restored.PutVolumeBack(node);

            Assert.All(site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));
            Assert.DoesNotContain("different clusters", restored.Operator.Status, StringComparison.Ordinal);
        });

    [Fact]
    public void A_refused_volume_makes_no_member_refill_although_it_knows_later_lives_of_them() => Run((restored, site) =>
    {
        var (cluster, old) = (site.Cluster, site.Cluster.Nodes[2]);
        cluster.Run(restored.StartRestore(merges: false), Limit);
        site.Work(4);

        restored.StartOnVolume(old);
        site.Wait(12);

        Assert.Contains("different clusters named", restored.Operator.Status, StringComparison.Ordinal);
        Assert.All(cluster.Members.Where(node => node != old), node => Assert.True(node.Engine!.Gaps.IsEmpty));
        Assert.Contains(site.Look(), key => key.IsReadable);
    }, restartsBeforeLoss: 3);

    [Fact]
    public void A_marked_volume_waits_while_a_bucket_has_another_conflict_mode() => Run((restored, site) =>
    {
        var (cluster, node) = (site.Cluster, site.Cluster.Nodes[2]);
        SetMode(ConflictMode.LastWriteWins);

        restored.StartOnMarkedVolume(node);

        Assert.Null(node.ClusterId);
        Assert.Contains("dynamo admin bucket carts --conflicts siblings", restored.Operator.Status, StringComparison.Ordinal);

        SetMode(ConflictMode.Siblings);
        site.Wait(12);

        Assert.Equal(cluster.Nodes[0].ClusterId, node.ClusterId);

        void SetMode(ConflictMode mode) => cluster.Finish(restored.Operator.Admin.SetBucketAsync(
            cluster.Nodes[0].Address, "carts", BucketOptions.Default with { Conflicts = mode }, TimeSpan.FromSeconds(5)));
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
