using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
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
        Assert.True(Query().IsOk);
        Assert.False(run.Send(new Operation(Verb.Overwrite, item))[0].IsOk);

        var query = Query();

        // The refused put has left a promise, so the read needs a round, which must write.
        Assert.Matches($"the key is linearizable, .*missing: .*{primaries[1].Id}", query.Error);
        primaries[1].Disk.IsFull = false;
        run.Pass(3);
        query = Query();
        return run.Summary(query.IsOk ? [] : [new Violation(Rule.Available, $"{query}")]);

        Operation Query() =>
            run.Send(new Operation(Verb.Query, new Key(item.Bucket, "")) { Selection = new(item.Collection) })[0];
    }

    public static SimulationRun GetOnSlowDisksAfterRefusedPut(int syncMs)
    {
        // A coordinator cuts a request's timeout to half of the grace period.
        var options = new SimOptions(Nodes: 3) { Grace = TimeSpan.FromMinutes(1) };
        using var run = new ScriptedRun(Scenario.Usual with { HasRegisters = true }, options);
        var key = new Key(Workload.Registers, "name-1");
        var primaries = run.Cluster.PrimariesOf(key.Stored);
        primaries[1].Disk.Room = DiskRoom.DeletesOnly;
        run.Kill(primaries[2]);
        var client = new ClientEndpoint(run.Cluster.Client("patient", resendsPuts: false), RegisterLiveness.LongTimeout);
        foreach (var node in run.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(syncMs);
        Assert.Equal(Ending.NoEffect, Send(Verb.PutIfAbsent).Ending);
        // The first primary syncs the promise that the refused put has left.
        run.Cluster.Finish(run.Workload.PauseAsync(TimeSpan.FromSeconds(3)));

        var get = Send(Verb.Get);

        return run.Summary(get.IsOk ? [] : [new Violation(Rule.Available, $"{get}")]);

        Operation Send(Verb verb) => run.Await(run.Workload.SendAsync(client, isStrict: true, new Operation(verb, key)));
    }
}
