using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

public sealed class FounderReadinessTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_founder_is_ready_once_it_has_met_a_majority_of_the_founders_and_stays_so_without_them() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 5));
        var (world, admin, client) = (cluster.World, cluster.Admin("admin"), cluster.Client("app", resendsPuts: false));
        foreach (var node in cluster.Nodes.Skip(2)) cluster.Kill(node, losesTail: false);
        world.RunFor(TimeSpan.FromSeconds(15));
        Assert.False(TakesWrites());
        Assert.Equal("has not met a majority of the founders, and refuses requests", WhyUnready());

        cluster.Start(cluster.Nodes[2]);
        world.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(TakesWrites());
        Assert.Null(WhyUnready());

        cluster.Kill(cluster.Nodes[2], losesTail: false);
        world.RunFor(TimeSpan.FromSeconds(10));
        Assert.Null(WhyUnready());

        string? WhyUnready() => cluster.Run(admin.Nodes.WhyUnreadyAsync(cluster.Nodes[0].Address, Timeout, default), 2 * Timeout);

        bool TakesWrites() =>
            cluster.Run(DynamoResult.OfAsync(client.PutAsync("k", new byte[1], DynamoContext.None)), 4 * Timeout).IsDone;
    });
}
