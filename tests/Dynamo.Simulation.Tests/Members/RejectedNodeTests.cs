using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Members;

public sealed class RejectedNodeTests
{
    private const string WrongSecret = "dynamo.cluster.secret = another";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Startup = TimeSpan.FromSeconds(8);

    [Theory]
    [InlineData(3, WrongSecret, false)]
    [InlineData(3, WrongSecret, true)]
    [InlineData(5, "dynamo.ring.partitions = 32", false)]
    public void A_rejected_node_acknowledges_nothing_until_it_is_corrected(int nodes, string mistake, bool isVolatile)
    {
        using var cluster = Start(new SimOptions(nodes) { IsVolatile = isVolatile });
        var (wrong, admin, client) = (cluster.Nodes[^1], cluster.Admin("probe"), cluster.Client("c1", resendsPuts: true));
        Restart(cluster, wrong, mistake);

        // For longer than a rejection is remembered, and than a founder waits for the others.
        for (var i = 0; i < 70; i++)
        {
            cluster.World.RunFor(TimeSpan.FromSeconds(1));
            Assert.Equal(0, cluster.Run(admin.TryStatusAsync(wrong.Address, Limit), Limit)!.RingEpoch);
            cluster.Run(client.PutAsync($"k{i}", new byte[1], DynamoContext.None), Limit);
        }
        Assert.Equal(0, wrong.Engine!.Figures.Keys + wrong.Engine.Figures.Hints);

        Restart(cluster, wrong, "");
        cluster.World.RunFor(Startup);
        for (var i = 0; i < 10; i++)
            cluster.Run(client.PutAsync($"all{i}", new byte[1], DynamoContext.None, new RequestSettings(W: 3, PW: 3)), Limit);
    }

    [Fact]
    public void One_misconfigured_node_does_not_stop_its_only_peer()
    {
        using var cluster = Start(new SimOptions(Nodes: 2));
        Restart(cluster, cluster.Nodes[1], WrongSecret);
        Assert.Equal([true, true], Serving(cluster, "probe"));
    }

    [Fact]
    public void The_majority_decides_and_an_outvoted_node_returns_without_a_restart()
    {
        using var cluster = Start(new SimOptions(Nodes: 3));
        foreach (var node in cluster.Nodes.Skip(1)) Restart(cluster, node, WrongSecret);
        Assert.Equal([false, true, true], Serving(cluster, "before"));

        Restart(cluster, cluster.Nodes[1], "");
        Assert.Equal([true, true, false], Serving(cluster, "after"));
    }

    private static SimCluster Start(SimOptions options)
    {
        var cluster = new SimCluster(new SimWorld(1, keepLog: false), options);
        cluster.World.RunFor(Startup);
        return cluster;
    }

    private static void Restart(SimCluster cluster, SimNode node, string overrides)
    {
        cluster.Kill(node, losesTail: false);
        node.Overrides = overrides;
        cluster.Start(node);
    }

    private static IEnumerable<bool> Serving(SimCluster cluster, string asker)
    {
        cluster.World.RunFor(Startup);
        var admin = cluster.Admin(asker);
        return [.. cluster.Nodes.Select(node => cluster.Run(admin.TryStatusAsync(node.Address, Limit), Limit)!.RingEpoch > 0)];
    }
}
