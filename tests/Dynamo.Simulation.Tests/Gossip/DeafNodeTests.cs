using Akka.Actor;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Gossip;

/// <summary>
/// A node dials another that is away. The other comes back in a new incarnation and dials first; the first dial then succeeds after all. It belongs to
/// nobody at the dialler, but the other node reads from it from then on (<see cref="Remoting.TransportCommands.Reconnect"/>).
/// </summary>
[Trait("Level", "Soak")]
public sealed class DeafNodeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Nodes_whose_connections_crossed_hear_each_other_soon()
    {
        var healed = Enumerable.Range(1, 40).Select(seed => OwnThread.Run(() => Cross(seed, keepsLinks: false))).ToArray();
        output.WriteLine($"of 40 the slowest took {healed.Max()} s");
        Assert.All(healed, seconds => Assert.InRange(seconds, 0, 15));
    }

    /// <summary>If this fails, either Akka.Remote fixed it or the world no longer leads to it, and then the test above proves nothing.</summary>
    [Fact]
    public void Without_renewed_connections_some_never_hear_each_other() =>
        Assert.Contains(Enumerable.Range(1, 40), seed => OwnThread.Run(() => Cross(seed, keepsLinks: true)) == int.MaxValue);

    [Fact]
    public void An_emptied_node_that_is_deaf_to_its_only_seed_renews_the_connection()
    {
        var seconds = Enumerable.Range(1, 12).Select(seed => OwnThread.Run(() =>
        {
            var world = new SimWorld(seed);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 2));
            var emptied = cluster.Nodes[1];
            world.RunFor(3 * Second);
            cluster.Kill(emptied, losesTail: false);
            emptied.Disk.Wipe();
            world.RunFor(seed * Second / 12);
            cluster.Start(emptied);
            // The other node's dial is pending when the pause begins.
            cluster.Nodes[0].Process.System!.ActorSelection(cluster.Nodes[0].Root.Path / NodePaths.Gossiper)
                .Tell(new Introduce(emptied.Address), ActorRefs.Nobody);
            world.RunFor(TimeSpan.Zero);
            foreach (var node in cluster.Nodes) node.Process.Pause();
            world.RunFor(4 * Second);
            foreach (var node in cluster.Nodes) node.Process.Resume();
            var began = world.Now;
            world.RunUntil(() => emptied.State.Members.Count == 2, 60 * Second);
            return (world.Now - began).TotalSeconds;
        })).ToArray();

        // Only a deaf node takes ten seconds.
        Assert.InRange(seconds.Max(), 10, 35);
    }

    [Fact]
    public void A_node_that_finds_two_handshakes_of_a_client_after_a_pause_loses_no_response()
    {
        foreach (var seed in Enumerable.Range(1, 12)) OwnThread.Run(() =>
        {
            var world = new SimWorld(seed);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 1));
            var (node, admin) = (cluster.Nodes[0], cluster.Admin("operator"));
            bool Responds(TimeSpan timeout) => cluster.Run(admin.TryStatusAsync(node.Address, timeout), 2 * timeout) is not null;
            world.RunFor(Second);
            node.Process.Pause();
            Assert.False(Responds(2 * Second));
            Assert.False(Responds(Second / 5));
            Assert.Equal(2, world.Network.Process("operator").Dials);
            node.Process.Resume();
            world.RunFor(2 * Second);

            Assert.True(Responds(Second), $"seed {seed}");
            Assert.Equal(2, world.Network.Process("operator").Dials);
            return seed;
        });
    }

    /// <returns>Seconds until every node hears every other, or <see cref="int.MaxValue"/> after two minutes.</returns>
    private static int Cross(int seed, bool keepsLinks)
    {
        using var gossip = new GossipWorld(seed, 3, keepsLinks: keepsLinks);
        gossip.RunUntil(() => gossip.AllAgree, 20 * Second, "all agree");
        gossip.World.RunFor(2 * Second);
        var (one, two) = (gossip.Nodes[0], gossip.Nodes[1]);
        two.Process.Kill();
        gossip.World.RunFor(TimeSpan.FromMilliseconds(300));
        // Dials of the first node from now on are lost on the way, and sent again after one second, two, and four.
        gossip.World.Network.Cut(one.Id.Name, two.Id.Name);
        gossip.World.RunFor(TimeSpan.FromMilliseconds(1500 + gossip.World.Random.Next(4000)));
        gossip.World.Network.Heal();
        two.Start();
        for (var seconds = 0; seconds < 120; seconds++)
        {
            gossip.World.RunFor(Second);
            if (seconds > 3 && gossip.Nodes.All(n => n.View!.Unreachable.IsEmpty) && AllHearAll(gossip)) return seconds;
        }
        return int.MaxValue;
    }

    private static bool AllHearAll(GossipWorld gossip)
    {
        gossip.World.RunFor(8 * Second);
        return gossip.Nodes.All(n => n.View!.Unreachable.IsEmpty);
    }
}
