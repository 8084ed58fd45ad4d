using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.Disasters;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of a cluster in which some nodes start on the disks of another history.</summary>
internal static class StrayScripts
{
    /// <summary>A restore is given up at once. The cluster reaps all keys, and then meets a disk of it.</summary>
    public static SimulationRun StrayFromYoungRecovery() => Run(Nodes(3), (site, abandoned) =>
    {
        AwaitReaping(site.Cluster);
        abandoned.Run(restores: true, isYoung: true);
        site.DeleteAll();
        AwaitReaping(site.Cluster);
        abandoned.Stray(abandoned.Members[2]);
        site.Wait(8);
        return PutVolumesBack(site, abandoned);
    });

    /// <summary>A restore is given up at once. The cluster splits its ring, and meets two disks of it.</summary>
    public static SimulationRun WriteToStraysRefusedForPlan() => Run(Nodes(5), (site, abandoned) =>
    {
        var (cluster, admin) = (site.Cluster, new DisasterOperator(site).Admin);
        var contact = abandoned.Members[0].Address;
        abandoned.Run(restores: true, isYoung: true);
        cluster.Finish(admin.SplitAsync(contact, DisasterSite.Limit));
        var plan = cluster.Run(admin.PlanAsync(contact, DisasterSite.Limit), DisasterSite.Limit);
        cluster.Finish(admin.CommitAsync(contact, plan, DisasterSite.Limit));
        site.Settle();
        cluster.Hazards.Add(Hazard.RefusalForPlan);
        abandoned.Stray(abandoned.Members[..2]);
        site.Wait(12);
        site.Work(8);
        return PutVolumesBack(site, abandoned);
    });

    /// <summary>Two of five nodes start on stray disks while a third one is down.</summary>
    public static SimulationRun WriteToStraysBesideDeadMember() => Run(Nodes(5), (site, abandoned) =>
    {
        var stopped = abandoned.Members[4];
        abandoned.Run(restores: false);
        site.Cluster.Hazards.Add(Hazard.TooFewRefusals);
        site.Cluster.Kill(stopped, losesTail: false);
        abandoned.Stray(abandoned.Members[..2]);
        site.Wait(12);
        site.Work(8);
        site.Cluster.Start(stopped);
        return PutVolumesBack(site, abandoned);
    });

    /// <summary>With N = 1, one of three nodes starts on a stray disk, and another one starts empty.</summary>
    public static SimulationRun StartEmptyWithoutReplicas()
    {
        var options = Nodes(3);
        var shape = options.Shape with { Default = BucketOptions.Default with { Quorum = new(1, 1, 1) } };
        return Run(options with { Shape = shape }, (site, abandoned) =>
        {
            abandoned.Run(restores: true);
            abandoned.Stray(abandoned.Members[2]);
            site.Wait(6);
            site.Cluster.Hazards.Add(Hazard.EmptyMemberWithoutReplicas);
            abandoned.StartEmptyBesideStrays(abandoned.Members[1]);
            site.Work(8);
            site.Cluster.World.Network.Heal();
            site.Wait(12);
            return abandoned.Judge();
        });
    }

    /// <summary>Two of five nodes start on the disks of a ring of three. A third restarts beside them.</summary>
    public static SimulationRun RestartBesideSmallerRing() => Run(Nodes(5), (site, abandoned) =>
    {
        var (cluster, members) = (site.Cluster, abandoned.Members);
        var founders = string.Join(", ", members[..3].Select(node => node.Id));
        foreach (var node in members) node.Overrides += $"\ndynamo.cluster.founders = [{founders}]\n";
        abandoned.Run(restores: true);
        abandoned.Stray(members[..2]);
        site.Wait(6);
        Assert.Empty(abandoned.Judge());
        cluster.Hazards.Add(Hazard.RestartBesideSmallerRing);
        cluster.Kill(members[2], losesTail: false);
        foreach (var other in members[3..]) cluster.World.Network.Cut(members[2].Id.Name, other.Id.Name);
        cluster.Start(members[2]);
        site.Wait(20);
        return abandoned.Judge();
    });

    /// <summary>A restored cluster of three refills one node. Then another one starts on its original disk.</summary>
    public static SimulationRun BootOldMachineDuringRefill()
    {
        using var cluster = new SimCluster(new SimWorld(1), Nodes(3));
        cluster.AwaitFounding();
        var restored = new RestoredCluster(cluster);
        var (site, refilling, old) = (restored.Site, cluster.Nodes[1], cluster.Nodes[2]);
        cluster.Run(restored.StartRestore(merges: false), DisasterSite.Limit);
        site.Work(16);
        cluster.World.StallsRepair = true;
        cluster.Kill(refilling, losesTail: false);
        refilling.Disk.Wipe();
        cluster.Start(refilling);
        site.Wait(4);
        cluster.Hazards.Add(Hazard.OldMachineDuringRefill);
        restored.StartOnVolume(old);
        site.Wait(12);
        cluster.World.StallsRepair = false;
        site.Wait(30);
        var client = cluster.Client("late", resendsPuts: false);
        var putting = client.PutAsync("k", new byte[1], DynamoContext.None);
        var put = cluster.Run(DynamoResult.OfAsync(putting), DisasterSite.Limit);
        site.Ledger.Demand(Rule.Available, put.IsDone, "a put fails although two members of the rebuilt ring are up");
        cluster.Kill(old, losesTail: false);
        old.Disk.Wipe();
        cluster.Start(old);
        site.Settle();
        cluster.Finish(client.PutAsync("cured", new byte[1], DynamoContext.None));
        return Summary(cluster, site.Ledger.Violations);
    }

    private static SimOptions Nodes(int count) => DisasterSite.OptionsOf(count, hasSingle: false);

    private static void AwaitReaping(SimCluster cluster) => Assert.True(
        cluster.World.RunUntil(() => cluster.Members.All(node => node.Engine!.Tombstones == 0), DisasterSite.Limit));

    private static IReadOnlyList<Violation> PutVolumesBack(DisasterSite site, AbandonedRecovery abandoned)
    {
        abandoned.PutVolumesBack();
        site.Settle();
        site.Ledger.JudgeStatus(site.Look(), new DisasterOperator(site).Status);
        return site.Ledger.Violations;
    }

    private static SimulationRun Run(
        SimOptions options, Func<DisasterSite, AbandonedRecovery, IReadOnlyList<Violation>> act)
    {
        using var cluster = new SimCluster(new SimWorld(1), options);
        var site = DisasterSite.Open(cluster);
        site.Work(2);
        return Summary(cluster, act(site, new AbandonedRecovery(cluster)));
    }

    private static SimulationRun Summary(SimCluster cluster, IEnumerable<Violation> violations) =>
        Simulation.Summary(cluster.World, new History(cluster.Shape.Buckets, () => 0), violations);
}
