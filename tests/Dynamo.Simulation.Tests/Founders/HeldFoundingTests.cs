using Dynamo.Core.Membership;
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
    public void Two_founders_that_lose_their_disks_do_not_raise_a_held_cluster(int secondsApart) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3, Overrides: Hold));
        var (world, survivor, wiped) = (cluster.World, cluster.Nodes[2], cluster.Nodes.Take(2).ToArray());
        cluster.AwaitFounding();
        foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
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

        AssertAllServeAt(cluster, Previous);
    });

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
