using Dynamo.Simulation.Tests.Disasters;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of stores that are lost, or found to be old.</summary>
internal static class DisasterScripts
{
    /// <summary>Akka.Remote's own delivery has cached the coordinator that a node stops when it sets its records aside.</summary>
    public static SimulationRun WriteThroughRenewedNode() => RollBack(nodes: 1, hasFastPath: false, site =>
    {
        site.Work(2);
        site.Cluster.World.Network.Heal();
        site.Settle();
        site.Work(8);
    });

    /// <summary>Two of three nodes run on old disks, and acknowledge deletes before they meet the third.</summary>
    public static SimulationRun DeleteOnOldStores() => RollBack(nodes: 2, hasFastPath: true, site =>
    {
        site.Wait(8);
        site.DeleteAll();
        site.Cluster.World.Network.Heal();
    });

    /// <summary>One node starts on a marked copy before any key was deleted. Later another is rolled back to that time.</summary>
    public static SimulationRun RollBackAfterEarlyCopy()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (copied, rolledBack) = (run.Nodes[0], run.Nodes[1]);
        var (copy, snapshot) = (copied.Disk.Copy(isMarked: true), rolledBack.Disk.Copy(isMarked: false));
        run.Cluster.SwapDisks([copied], _ => copy());
        run.Pass(10);
        var key = new Key(Workload.Plain, "k");
        run.Put(key);
        run.Await(run.Cluster.Client("deleter", resendsPuts: false).RemoveAsync(new Client.DynamoKey(key.Name, key.Bucket)));
        run.Pass(30);

        run.Cluster.SwapDisks([rolledBack], _ => snapshot());
        run.Pass(10);
        return run.Summary([]);
    }

    /// <summary>One empty store is lost too. The other hears that it is suspected before it gets its cluster's state.</summary>
    public static SimulationRun LoseNewDiskInPartition() => LoseTwoDisks((site, lost) =>
    {
        site.Wait(0.5);
        site.Cluster.World.Network.Heal();
        site.Cluster.StartEmpty(lost[0]);
    });

    /// <summary>One empty store is lost too. The other founds a ring with its successor, which refills from it.</summary>
    public static SimulationRun FoundBesideLostNewDisk() => LoseTwoDisks((site, lost) =>
    {
        site.Wait(3);
        site.Cluster.StartEmpty(lost[0]);
        site.Wait(14);
    });

    /// <summary>The store that has founded the second ring is then lost as well.</summary>
    public static SimulationRun LoseBothNewDisksInTurn() => LoseTwoDisks((site, lost) =>
    {
        site.Wait(3);
        site.Cluster.StartEmpty(lost[0]);
        site.Wait(14);
        site.Cluster.StartEmpty(lost[1]);
        site.Wait(6);
    });

    // Two founders lose their disks, with the writes that they took while they were cut off from the third.
    private static SimulationRun LoseTwoDisks(Action<DisasterSite, SimNode[]> act)
    {
        var world = new SimWorld(3);
        using var cluster = new SimCluster(world, DisasterSite.OptionsOf(nodes: 3, hasSingle: false));
        var site = DisasterSite.Open(cluster);
        site.Work(2);
        var (survivor, lost) = (cluster.Nodes[0], cluster.Members.Skip(1).ToArray());
        foreach (var node in lost) world.Network.Cut(survivor.Id.Name, node.Id.Name);
        site.Work(2);
        // The survivor has missed the deletes of that time, so the two disks take them along.
        site.AllowRevivals(entry => site.Serves(survivor, entry.Key));
        cluster.StartEmpty(lost);

        act(site, lost);
        world.Network.Heal();
        site.Wait(8);
        site.Settle();

        site.Ledger.JudgeStatus(site.Look(), new DisasterOperator(site).Status);
        return Simulation.Summary(world, new History(cluster.Shape.Buckets, () => 0), site.Ledger.Violations);
    }

    // The nodes start on old disks, cut off from the others.
    private static SimulationRun RollBack(int nodes, bool hasFastPath, Action<DisasterSite> act)
    {
        var world = new SimWorld(1) { HasFastPath = hasFastPath };
        using var cluster = new SimCluster(world, DisasterSite.OptionsOf(nodes: 3, hasSingle: false));
        var site = DisasterSite.Open(cluster);
        site.Work(2);
        var snapshots = cluster.Members.Take(nodes).ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        site.Work(14);
        foreach (var (node, attach) in snapshots)
        {
            cluster.Kill(node, losesTail: false);
            attach();
            foreach (var other in cluster.Members.Except(snapshots.Keys)) world.Network.Cut(node.Id.Name, other.Id.Name);
        }
        foreach (var node in snapshots.Keys) cluster.Start(node);
        act(site);
        site.Settle();
        site.Ledger.JudgeStatus(site.Look(), new DisasterOperator(site).Status);
        return Simulation.Summary(world, new History(cluster.Shape.Buckets, () => 0), site.Ledger.Violations);
    }
}
