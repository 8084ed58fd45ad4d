using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

internal static class BulkCourse
{
    /// <summary>A paused node carries out the first attempt of a put after its retry and the key's removal.</summary>
    public static IEnumerable<Violation> RemoveBesidePausedNode(ScriptedRun run)
    {
        var key = new Key(Workload.Plain, "k");
        // After a longer pause, the node would refuse the requests that have waited for it.
        var endpoint = new ClientEndpoint(run.Cluster.Client("loader", resendsPuts: false), TimeSpan.FromSeconds(1))
        {
            HidesDoubts = run.Cluster.World.Mutation == WireMutation.BulkHidesDoubts,
        };
        Send(new Operation(Verb.Get, key));
        run.Pass(3);
        var coordinator = run.Cluster.PrimariesOf(key.Stored)[0].Process;
        var hasPaused = false;
        // The overwrite has read its context, and sends its put next.
        run.Cluster.World.Arrived += (_, message) =>
        {
            if (hasPaused || message is not ClientReplies) return;
            hasPaused = true;
            coordinator.Pause();
        };
        Operation[] writes = [new(Verb.Overwrite, key) { IsInBulk = true }, new(Verb.Remove, key) { IsInBulk = true }];
        Send(writes);
        Assert.All(writes, write => Assert.True(write.IsOk, $"{write}"));
        coordinator.Resume();
        run.Pass(10);
        Assert.Equal([1], Send(new Operation(Verb.Get, key)).Shown);
        return run.Check();

        Operation Send(params Operation[] operations) =>
            run.Await(run.Workload.SendAsync(endpoint, isStrict: true, operations));
    }
}
