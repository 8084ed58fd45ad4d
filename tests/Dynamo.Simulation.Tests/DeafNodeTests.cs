using Dynamo.Simulation.Tests.Gossip;
using Dynamo.Simulation.Tests.World;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// A node dials another that is away. The other comes back in a new incarnation and dials first; the first dial then succeeds after all. It belongs to
/// nobody at the dialler, but the other node reads from it from then on (<see cref="Remoting.TransportCommands.Reconnect"/>).
/// </summary>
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
