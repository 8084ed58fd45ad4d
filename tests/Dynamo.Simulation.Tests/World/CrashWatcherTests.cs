using Akka.Actor;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

public sealed class CrashWatcherTests
{
    [Fact]
    public void An_actor_that_throws_is_recorded_although_its_node_continues() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new SimOptions(Nodes: 3));
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Empty(cluster.World.Crashes);

        var node = cluster.Nodes[0];
        node.Process.System!.ActorSelection($"/user/{NodePaths.Root}/{NodePaths.NameOf(NodePaths.Coordinator, node.Id)}")
            .Tell(new ClientBatch(default), ActorRefs.Nobody);
        cluster.World.RunFor(TimeSpan.FromSeconds(1));

        Assert.Contains(nameof(NullReferenceException), cluster.World.Crashes[0], StringComparison.Ordinal);
        node.NoteFailure();
        Assert.Null(node.Failure);
    });
}
