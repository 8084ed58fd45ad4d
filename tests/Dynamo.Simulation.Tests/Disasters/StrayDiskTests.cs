using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>Disks of an <see cref="AbandonedRecovery"/> meet the cluster that went on without them.</summary>
[Trait("Level", "Soak")]
public sealed class StrayDiskTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_majority_keeps_its_records_also_across_restarts(bool restores) =>
        Run(nodes: 3, restores, (site, abandoned) =>
    {
        var (live, stray) = (abandoned.Members[..2], abandoned.Members[2]);
        abandoned.Stray(stray);
        site.Wait(6);
        site.Work(2);
        Assert.Empty(abandoned.Judge());
        Assert.True(abandoned.IsOutvoted(stray));

        // The first to start hears only the stray for a while.
        foreach (var node in live) site.Cluster.Kill(node, losesTail: false);
        foreach (var node in live)
        {
            site.Cluster.Start(node);
            site.Wait(15);
        }
        Assert.Empty(abandoned.Judge());
        AssertAllReadable(site);

        abandoned.PutVolumesBack();
        site.Settle();
        Assert.Equal("", new DisasterOperator(site).Status);
    });

    [Theory]
    [InlineData(3, true)]
    [InlineData(3, false)]
    [InlineData(5, true)]
    public void A_member_that_starts_empty_gives_the_strays_no_majority(int nodes, bool restores) =>
        Run(nodes, restores, (site, abandoned) =>
    {
        abandoned.Stray(abandoned.Members[^abandoned.MaxStrays..]);
        site.Wait(6);

        abandoned.StartEmptyBesideStrays(abandoned.Members[1]);
        site.Work(4);
        site.Cluster.World.Network.Heal();
        site.Wait(12);
        site.Work(4);
        Assert.Empty(abandoned.Judge());

        abandoned.PutVolumesBack();
        site.Settle();

        AssertAllReadable(site);
        Assert.Equal("", new DisasterOperator(site).Status);
    });

    [Fact]
    public void Two_strays_of_five_acknowledge_no_write() => Run(nodes: 5, restores: false, (site, abandoned) =>
    {
        abandoned.Stray(abandoned.Members[..2]);
        site.Wait(6);
        site.Work(8);
        Assert.Empty(abandoned.Judge());

        abandoned.PutVolumesBack();
        site.Settle();

        AssertAllReadable(site);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Strays_stay_out_of_service_when_a_member_stops(bool restores) =>
        Run(nodes: 5, restores, (site, abandoned) =>
    {
        var (stopped, strays) = (abandoned.Members[2], abandoned.Members[3..]);
        abandoned.Stray(strays);
        site.Wait(12);
        site.Cluster.Kill(stopped, losesTail: false);
        site.Wait(12);
        site.Work(8);
        Assert.All(strays, stray => Assert.True(abandoned.IsOutvoted(stray)));

        site.Cluster.Start(stopped);
        abandoned.PutVolumesBack();
        site.Settle();

        AssertAllReadable(site);
    });

    [Fact]
    public void Refused_members_count_as_down_until_they_are_cured() =>
        Run(nodes: 5, restores: true, (site, abandoned) =>
    {
        var (live, strays) = (abandoned.Members[..3], abandoned.Members[3..]);
        abandoned.Stray(strays);
        site.Wait(12);
        Assert.All(live, node => Assert.Equal(strays.Select(stray => stray.Id), abandoned.UnreachableFrom(node)));

        abandoned.PutVolumesBack();
        site.Settle();

        Assert.All(live, node => Assert.Empty(abandoned.UnreachableFrom(node)));
    });

    [Fact]
    public void An_operator_can_make_the_majority_follow_the_recovery() =>
        Run(nodes: 3, restores: true, (site, abandoned) =>
    {
        var (admin, stray) = (new DisasterOperator(site), abandoned.Members[2]);
        abandoned.Stray(stray);
        site.Wait(8);
        var ring = stray.State.Ring;

        Assert.Equal(abandoned.Members[..2], admin.FollowDisputedRecovery());
        site.Settle();

        Assert.All(abandoned.Members, node => Assert.Equal((ring, 0), (node.State.Ring, node.Engine!.SetAside)));
        Assert.False(DisasterOperator.IsDispute(admin.Status));
        AssertAllReadable(site);
    });

    [Fact]
    public void The_running_member_of_two_keeps_serving() => Run(nodes: 2, restores: true, (site, abandoned) =>
    {
        abandoned.Stray(abandoned.Members[1]);
        site.Wait(20);

        Assert.Equal([false, true], abandoned.Members.Select(abandoned.IsOutvoted));
        Assert.Empty(abandoned.Judge());
        Assert.Empty(StrayCourses.PutVolumesBack(site, abandoned));
    });

    [Fact]
    public void Strays_that_are_refused_for_a_plan_alone_acknowledge_no_write() => Run(nodes: 5, restores: false, (site, abandoned) =>
    {
        var (cluster, admin) = (site.Cluster, new DisasterOperator(site).Admin);
        var contact = abandoned.Members[0].Address;
        cluster.Finish(admin.SplitAsync(contact, DisasterSite.Limit));
        var plan = cluster.Run(admin.PlanAsync(contact, DisasterSite.Limit), DisasterSite.Limit);
        cluster.Finish(admin.CommitAsync(contact, plan, DisasterSite.Limit));
        site.Settle();

        abandoned.Stray(abandoned.Members[..2]);
        site.Wait(12);
        site.Work(8);

        Assert.Empty(StrayCourses.PutVolumesBack(site, abandoned));
    }, isYoung: true);

    private static void AssertAllReadable(DisasterSite site) =>
        Assert.All(
            site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));

    private static void Run(int nodes, bool restores, Action<DisasterSite, AbandonedRecovery> test, bool isYoung = false) =>
        OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), DisasterSite.OptionsOf(nodes, hasSingle: false));
        var site = DisasterSite.Open(cluster);
        site.Work(4);
        var abandoned = new AbandonedRecovery(cluster);
        abandoned.Run(restores, isYoung);
        site.Work(2);
        test(site, abandoned);
        Assert.Empty(site.Ledger.Violations);
    });
}
