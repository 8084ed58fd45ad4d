using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Scripts in which dead nodes of a ring of three are replaced by spares.</summary>
internal static class RemovalCourses
{
    public static readonly SimOptions Options = new(Nodes: 3, Spares: 2, Overrides: "dynamo.hints.max = 0\n");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 16).Select(i => new Key(Workload.Plain, $"k{i}"))];

    /// <summary>Commits through the first node.</summary>
    public static PlanReport Replace(ScriptedRun run, DynamoAdmin admin, params SimNode[] dead)
    {
        var contact = run.Nodes[0].Address;
        foreach (var (node, spare) in dead.Zip(run.Nodes[3..]))
            run.Cluster.Finish(admin.StageAsync(contact, node.Id, ChangeKind.Replace, spare.Id, Timeout));
        var plan = run.Await(admin.PlanAsync(contact, Timeout));
        run.Workload.History.BeginRemoval(site: null, dead.Select(node => node.Disk.EverHeld.Keys));
        run.Cluster.Finish(admin.SubmitAsync(contact, plan, Timeout));
        return plan;
    }

    /// <summary>The only owner that shares the removed node's writes goes down before the successor has copied them.</summary>
    public static IEnumerable<Violation> ReplaceBesideDownOwner(ScriptedRun run)
    {
        var (holder, removed, behind, successor) = (run.Nodes[0], run.Nodes[1], run.Nodes[2], run.Nodes[3]);
        run.Cluster.World.StallsRepair = true;
        run.Kill(behind);
        run.Put(Keys);
        run.Kill(removed);
        run.Start(behind, successor);
        Replace(run, run.Cluster.Admin("admin"), removed);
        run.Cluster.World.RunUntil(() => successor.State is { Ring.Epoch: 2 } state && !state.UnawareOfChange.Any(), Timeout);
        run.Kill(holder);
        run.Cluster.World.StallsRepair = false;
        run.Pass(20);
        foreach (var key in Keys)
            run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, new Operation(Verb.Get, key)));
        run.Start(holder);
        run.Pass(20);
        Assert.Equal((true, Keys.Length), (successor.State.Ring.IsSettled, successor.Engine!.Figures.Keys));
        return run.Check();
    }

    /// <summary>Two nodes take writes while the third is down, and then die.</summary>
    public static IEnumerable<Violation> ReplaceBothHolders(ScriptedRun run)
    {
        var (admin, ledger) = (run.Cluster.Admin("admin"), new DisasterLedger(new()));
        run.Kill(run.Nodes[0]);
        run.Put(Keys);
        run.Kill(run.Nodes[1..3]);
        run.Start([run.Nodes[0], .. run.Nodes[3..]]);
        Replace(run, admin, run.Nodes[1..3]);
        run.Pass(20);
        var gets = run.Send(Keys.Select(key => new Operation(Verb.Get, key)));
        var status = run.Await(admin.StatusAsync(run.Nodes[0].Address, Timeout));
        ledger.JudgeStatus(
            gets.Select(get => new Sighting(new(get.Key), get.Shown.Count > 0, [])), string.Join(" | ", status.Warnings));
        return ledger.Violations;
    }
}
