using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of linearizable keys.</summary>
internal static class RegisterScripts
{
    public static SimulationRun QueryAfterRefusedPut()
    {
        using var run = new ScriptedRun(Scenario.Usual with { HasRegisters = true }, new(Nodes: 3));
        var item = new Key(Workload.Registers, "names/1");
        Assert.True(run.Send(new Operation(Verb.PutIfAbsent, item))[0].IsOk);
        run.Pass(1);
        var primaries = run.Cluster.PrimariesOf(item.Stored);
        run.Kill(primaries[2]);
        primaries[1].Disk.IsFull = true;
        run.Cluster.Hazards.Add(Hazard.TooFewVoters);
        Assert.True(Query().IsOk);
        Assert.False(run.Send(new Operation(Verb.Overwrite, item))[0].IsOk);

        var query = Query();

        return run.Summary(query.IsOk ? [] : [new Violation(Rule.Available, $"{query}")]);

        Operation Query() =>
            run.Send(new Operation(Verb.Query, new Key(item.Bucket, "")) { Selection = new(item.Collection) })[0];
    }
}
