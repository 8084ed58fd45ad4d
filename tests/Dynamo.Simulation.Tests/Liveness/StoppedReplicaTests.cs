using Akka.Actor;
using Dynamo.Actors.Links;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

public sealed class StoppedReplicaTests
{
    // The peers still believe that the node is up, and it is the first replica of about a third of the keys.
    [Theory]
    [InlineData(Workload.Plain)]
    [InlineData(Workload.Registers)]
    public void No_conditional_put_fails_just_after_a_clean_stop(string bucket) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual with { HasRegisters = true }, new(Nodes: 3));
        var (node, timeout) = (run.Nodes[0], TimeSpan.FromSeconds(5));
        run.Put(new Key(bucket, "first"));
        run.Await(run.Cluster.Admin("stopper").DrainAsync(node.Address, isOn: true, timeout));
        node.Root.Tell(new PrepareStop(), ActorRefs.NoSender);
        run.Pass(3);
        // A real node falls silent before its connections close.
        node.Process.Pause();

        var puts = run.Send(Enumerable.Range(0, 16).Select(i => new Operation(Verb.PutIfAbsent, new(bucket, $"k{i}"))));

        Assert.All(puts, put => Assert.True(put.IsOk, $"{put}"));
        Assert.Empty(run.Check());
    });
}
