using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for writers that pass the context of each put to the next, and never read.</summary>
internal static class ContextScripts
{
    private static readonly SimOptions Options = new(Nodes: 3, Overrides: "dynamo.hints.max = 0\n");
    private static readonly Key Key = new(Workload.Plain, "k");

    /// <summary>A value is replaced while the third node is down. That node then takes a put of another writer.</summary>
    public static SimulationRun WriteBesideUnseenReplacement()
    {
        using var run = new ScriptedRun(Scenario.Usual, Options);
        run.Workload.Quorums[Workload.Plain] = new(3, 2, 3);
        var first = Put(run, after: null);
        run.Workload.Quorums[Workload.Plain] = new(3, 2, 2);
        MissWrites(run);
        Put(run, after: first);
        var other = Put(run, after: null);
        LeaveOnlyThirdNode(run);
        Put(run, after: other);
        run.Send(new Operation(Verb.Get, Key));
        return run.Summary(run.Check());
    }

    /// <summary>Two writers take turns while the third node is down. That node then takes a put of one of them.</summary>
    public static SimulationRun OutgrowContext()
    {
        using var run = new ScriptedRun(Scenario.Usual, Options);
        // One coordinator, so that the writers' dots alternate within one tenure.
        foreach (var node in run.Nodes[1..]) run.Cluster.World.Network.Cut("c1", node.Id.Name);
        run.Put([.. Enumerable.Range(0, 16).Select(_ => run.Workload.FreshKey(Workload.Plain))]);
        var (one, other) = (Put(run, after: null), Put(run, after: null));
        TakeTurns(8);
        MissWrites(run);
        TakeTurns(2 * VersionSet.MaxContextRuns);
        LeaveOnlyThirdNode(run);
        Put(run, after: one);
        run.Send(new Operation(Verb.Get, Key));
        return run.Summary(run.Check());

        void TakeTurns(int count)
        {
            for (var i = 0; i < count; i++) (one, other) = (Put(run, after: one), Put(run, after: other));
        }
    }

    private static Operation Put(ScriptedRun run, Operation? after)
    {
        int[] seen = after is null ? [] : [.. after.Saw, after.Number];
        var put = run.Send(new Operation(Verb.Put, Key) { Basis = after, Saw = seen })[0];
        Assert.True(put.IsOk, put.Error);
        return put;
    }

    private static void MissWrites(ScriptedRun run)
    {
        run.Pass(1);
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[2]);
    }

    private static void LeaveOnlyThirdNode(ScriptedRun run)
    {
        run.Pass(6);
        run.Kill(run.Nodes[..2]);
        run.Cluster.World.Network.Heal();
        run.Start(run.Nodes[2]);
        run.Workload.Quorums[Workload.Plain] = new(3, 1, 1);
    }
}
