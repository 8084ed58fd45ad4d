using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of founders, joins and lost stores.</summary>
internal static class MemberScripts
{
    /// <summary>A node loses its disk and reaches no peer, so it cannot know the bucket's conflict mode.</summary>
    public static SimulationRun ReadStaleFromLonelyNode()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (lonely, key) = (run.Nodes[0], Workload.KeyOf(Workload.LastWrite, "k"));
        run.Cluster.Kill(lonely, losesTail: false);
        lonely.Disk.Wipe();
        foreach (var other in run.Nodes[1..])
        {
            run.Cluster.World.Network.Cut(lonely.Id.Name, other.Id.Name);
            run.Cluster.World.Network.Cut("c1", other.Id.Name);
        }
        run.Start(lonely);
        run.Pass(8);
        for (var i = 0; i < 4; i++)
        {
            run.Send(new Operation(Verb.Put, key));
            run.Send(new Operation(Verb.Get, key) { AllowsStale = true });
        }
        return run.Summary(run.Check());
    }

    /// <summary>The first two of four founders restart before the others are installed. No disk is replaced.</summary>
    public static SimulationRun RestartFirstFounders()
    {
        var world = new SimWorld(1);
        using var cluster = new SimCluster(world, new(Nodes: 4) { HasLateFounder = true });
        SimNode[] first = [.. cluster.Nodes.Take(2)];
        // It has not run yet.
        cluster.Kill(cluster.Nodes[2], losesTail: false);
        cluster.AwaitFounding();
        foreach (var node in first) cluster.Kill(node, losesTail: false);
        foreach (var node in cluster.Nodes) cluster.Start(node);
        world.RunFor(TimeSpan.FromSeconds(15));
        var history = new History(cluster.Shape.Buckets, () => world.Now.TotalSeconds);
        return Simulation.Summary(world, history, new Convergence(cluster, history, reaps: false).ReportedLosses());
    }
}
