using Akka.Actor;
using Dynamo.Client;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

public sealed class FailedDropTests
{
    [Fact]
    public void A_drop_that_fails_halfway_says_that_it_has_taken_effect() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        run.Put([.. Enumerable.Range(0, 1000).Select(i => new Key(Workload.Plain, $"k{i}"))]);
        var contact = run.Nodes[0];
        var drop = run.Cluster.Admin("dropper").DropBucketAsync(contact.Address, Workload.Plain, TimeSpan.FromSeconds(5));
        Assert.True(run.Cluster.World.RunUntil(() => contact.Engine!.Tombstones >= 300, TimeSpan.FromMinutes(1)));

        // Drained nodes finish the deletes in flight, and refuse the next ones without effect.
        foreach (var node in run.Nodes) node.Root.Tell(new DrainRequest(IsOn: true), ActorRefs.NoSender);

        Assert.True(Assert.ThrowsAny<DynamoException>(() => run.Await(drop)).MayHaveTakenEffect);
    });
}
