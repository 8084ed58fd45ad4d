using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>What a stray disk can still do (docs/reference/promises.md#limits). It makes no node set its records aside.</summary>
[Trait("Level", "Soak")]
public sealed class StrayLimitTests
{
    [Fact]
    public void A_young_start_from_copies_merges_and_brings_deleted_keys_back() => Run(StrayCourses.Nodes(3), (site, abandoned) =>
    {
        StrayCourses.AwaitReaping(site.Cluster);
        abandoned.Run(restores: false, isYoung: true);
        site.DeleteAll();
        StrayCourses.AwaitReaping(site.Cluster);

        abandoned.Stray(abandoned.Members[2]);
        foreach (var entry in site.Ledger.Keys) entry.IsOnStrayDisk = site.Serves(abandoned.Members[2], entry.Key);
        site.Wait(8);

        Assert.Empty(StrayCourses.PutVolumesBack(site, abandoned));
        Assert.NotEqual(0, site.Cluster.World.Tally.CountOf(Rule.DeletedStaysDeleted, Excuse.StrayDisk));
    });

    [Fact]
    public void An_empty_member_without_replicas_adds_to_the_strays()
    {
        var options = StrayCourses.Nodes(3);
        var shape = options.Shape with { Default = BucketOptions.Default with { Quorum = new(1, 1, 1) } };
        Run(options with { Shape = shape }, (site, abandoned) =>
        {
            abandoned.Run(restores: true);
            abandoned.Stray(abandoned.Members[2]);
            site.Wait(6);

            abandoned.StartEmptyBesideStrays(abandoned.Members[1]);
            site.Work(8);
            site.Cluster.World.Network.Heal();
            site.Wait(12);

            Assert.Empty(abandoned.Judge());
        });
    }

    [Fact]
    public void Strays_of_a_smaller_ring_stop_a_member_that_restarts_beside_them() => Run(StrayCourses.Nodes(5), (site, abandoned) =>
    {
        var (cluster, members) = (site.Cluster, abandoned.Members);
        var founders = string.Join(", ", members[..3].Select(node => node.Id));
        foreach (var node in members) node.Overrides += $"\ndynamo.cluster.founders = [{founders}]\n";
        abandoned.Run(restores: true);
        abandoned.Stray(members[..2]);
        site.Wait(6);

        cluster.Kill(members[2], losesTail: false);
        foreach (var other in members[3..]) cluster.World.Network.Cut(members[2].Id.Name, other.Id.Name);
        cluster.Start(members[2]);
        site.Wait(20);
        Assert.True(abandoned.IsOutvoted(members[2]));

        cluster.World.Network.Heal();
        site.Wait(12);
        Assert.False(abandoned.IsOutvoted(members[2]));
        Assert.Empty(abandoned.Judge());
    });

    [Fact]
    public void An_old_machine_beside_a_refill_leaves_a_rebuilt_ring_of_three_without_a_quorum() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), StrayCourses.Nodes(3));
        cluster.AwaitFounding();
        var restored = new RestoredCluster(cluster);
        var (site, refilling, old) = (restored.Site, cluster.Nodes[1], cluster.Nodes[2]);
        cluster.Run(restored.StartRestore(merges: false), DisasterSite.Limit);
        site.Work(16);
        cluster.World.StallsRepair = true;
        cluster.StartEmpty(refilling);
        site.Wait(4);

        // A node that has met a majority since its start would go on serving.
        cluster.Kill(refilling, losesTail: false);
        restored.StartOnVolume(old);
        cluster.Start(refilling);
        site.Wait(12);
        cluster.World.StallsRepair = false;
        site.Wait(30);

        var client = cluster.Client("late", resendsPuts: false);
        var putting = client.PutAsync("k", new byte[1], DynamoContext.None);
        Assert.False(cluster.Run(DynamoResult.OfAsync(putting), DisasterSite.Limit).IsDone);
        cluster.StartEmpty(old);
        site.Settle();
        cluster.Finish(client.PutAsync("cured", new byte[1], DynamoContext.None));
        Assert.Empty(site.Ledger.Violations);
    });

    private static void Run(SimOptions options, Action<DisasterSite, AbandonedRecovery> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), options);
        var site = DisasterSite.Open(cluster);
        site.Work(2);
        test(site, new AbandonedRecovery(cluster));
        Assert.All(cluster.Members, node => Assert.Equal(0, node.Engine!.SetAside));
    });
}
