using Dynamo.Core.Membership;
using Dynamo.Core.Wire;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

/// <summary>The feature level of clusters whose founders hold it.</summary>
public sealed class HeldFoundingTests
{
    private const string Hold = "dynamo.cluster.hold-feature-level = on\n";
    private const FeatureLevel Previous = (FeatureLevel)(NodeProtocol.Current - 1);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(8)]
    public void A_new_cluster_gets_the_level_of_the_previous_release(int founders) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(founders, Spares: 1, Overrides: Hold));
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        cluster.Start(cluster.Nodes[^1]);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));

        AssertAllServeAt(cluster, Previous);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(14)]
    public void Two_founders_that_lose_their_disks_do_not_raise_a_cluster_that_is_held_lower(int secondsApart) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3, Overrides: Hold));
        var (world, survivor, wiped) = (cluster.World, cluster.Nodes[2], cluster.Nodes.Take(2).ToArray());
        cluster.AwaitFounding();
        SaveLevel(cluster, survivor, FeatureLevel.V0120);
        foreach (var node in wiped)
        {
            node.Disk.Wipe();
            world.Network.Cut(node.Id.Name, survivor.Id.Name);
        }
        cluster.Start(survivor);
        cluster.Start(wiped[0]);
        world.RunFor(TimeSpan.FromSeconds(secondsApart));
        cluster.Start(wiped[1]);
        world.RunFor(TimeSpan.FromSeconds(15));
        Assert.All(wiped, node => Assert.Null(node.ClusterId));

        world.Network.Heal();
        world.RunFor(TimeSpan.FromSeconds(15));

        AssertAllServeAt(cluster, FeatureLevel.V0120);
    });

    // Stops all nodes, and leaves one disk as an earlier release would have.
    private static void SaveLevel(SimCluster cluster, SimNode node, FeatureLevel level)
    {
        var saved = new ByteWriter();
        StateCodec.Write(saved, node.State with { Header = node.State.Header with { Level = level } });
        foreach (var other in cluster.Nodes.Except([node])) cluster.Kill(other, losesTail: false);
        cluster.Finish(node.Engine!.SetMetaAsync("cluster", saved.ToArray()));
        cluster.Kill(node, losesTail: false);
    }

    private static void AssertAllServeAt(SimCluster cluster, FeatureLevel level)
    {
        var admin = cluster.Admin("admin");
        foreach (var node in cluster.Nodes)
        {
            var state = cluster.Run(admin.DirectoryAsync(node.Address, TimeSpan.FromSeconds(5)), TimeSpan.FromSeconds(10)).State;
            Assert.Equal((level, cluster.Nodes.Count), (state.Level, state.Present.Count()));
        }
    }
}
