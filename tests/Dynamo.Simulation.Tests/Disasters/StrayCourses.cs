using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>Courses for the mutation tests, in which nodes start on the disks of an abandoned recovery.</summary>
internal static class StrayCourses
{
    public static SimOptions Nodes(int count) => DisasterSite.OptionsOf(count, hasSingle: false);

    /// <summary>A restore is given up at once. The cluster reaps all keys, and then meets a disk of it.</summary>
    public static IEnumerable<Violation> StrayFromYoungRestore(ScriptedRun run)
    {
        var (site, abandoned) = Begin(run);
        AwaitReaping(site.Cluster);
        abandoned.Run(restores: true, isYoung: true);
        site.DeleteAll();
        AwaitReaping(site.Cluster);
        abandoned.Stray(abandoned.Members[2]);
        site.Wait(8);
        return PutVolumesBack(site, abandoned);
    }

    /// <summary>Two of five nodes start on stray disks while a third one is down.</summary>
    public static IEnumerable<Violation> WriteToStraysBesideDeadMember(ScriptedRun run)
    {
        var (site, abandoned) = Begin(run);
        var stopped = abandoned.Members[4];
        abandoned.Run(restores: false);
        site.Cluster.Kill(stopped, losesTail: false);
        abandoned.Stray(abandoned.Members[..2]);
        site.Wait(12);
        site.Work(8);
        site.Cluster.Start(stopped);
        return PutVolumesBack(site, abandoned);
    }

    public static void AwaitReaping(SimCluster cluster) => Assert.True(
        cluster.World.RunUntil(() => cluster.Members.All(node => node.Engine!.Tombstones == 0), DisasterSite.Limit));

    public static IReadOnlyList<Violation> PutVolumesBack(DisasterSite site, AbandonedRecovery abandoned)
    {
        abandoned.PutVolumesBack();
        site.Settle();
        site.Ledger.JudgeStatus(site.Look(), new DisasterOperator(site).Status);
        return site.Ledger.Violations;
    }

    private static (DisasterSite Site, AbandonedRecovery Abandoned) Begin(ScriptedRun run)
    {
        var site = new DisasterSite(run.Cluster);
        site.Work(2);
        return (site, new AbandonedRecovery(run.Cluster));
    }
}
