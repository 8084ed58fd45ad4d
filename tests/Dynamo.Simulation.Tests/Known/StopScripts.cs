using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of clean stops.</summary>
internal static class StopScripts
{
    public static SimulationRun PutFromClientThatMissedTheDrain()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var key = new Key(Workload.Plain, "k");
        var node = run.Cluster.PrimariesOf(key.Stored)[0];
        // The whole stop falls between two refreshes of the client's directory.
        var client = run.Cluster.Client(
            "idle", resendsPuts: false, change: options => options with { RefreshInterval = TimeSpan.FromMinutes(1) });
        run.Await(client.GetAsync(key.ForClient));
        run.Pass(3);
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));
        // A real node falls silent before its connections close.
        node.Process.Pause();
        run.Cluster.Hazards.Add(Hazard.ClientMissedDrain);

        var put = run.Await(client.TryPutAsync(key.ForClient, new byte[1], DynamoContext.None));

        return run.Summary(put.IsDone ? [] : [new Violation(Rule.Available, put.Error.Message)]);
    }
}
