using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

public sealed class LateFounderTests
{
    private const int Keys = 60;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public void Each_zone_gets_every_key_once_the_last_founder_has_started()
    {
        var options = new SimOptions { Shape = new(Nodes: 5, Spares: 0, Partitions: 16, BucketOptions.Default, Zones: 3) };
        using var cluster = new SimCluster(new SimWorld(1, keepLog: false), options);
        cluster.Kill(cluster.Nodes[4], losesTail: false);
        cluster.World.RunFor(Limit);
        var client = cluster.Client("c1", resendsPuts: true);
        for (var i = 0; i < Keys; i++) cluster.Run(client.PutAsync($"k{i}", new byte[1], DynamoContext.None), Limit);
        Assert.Equal(1, cluster.State.Ring.Epoch);

        cluster.Start(cluster.Nodes[4]);
        cluster.World.RunFor(2 * Limit);

        Assert.Equal(2, cluster.State.Ring.Epoch);
        var zones = cluster.Nodes.GroupBy(node => cluster.State.Members[node.Id].Zone);
        Assert.Equal([Keys, Keys, Keys], zones.Select(zone => zone.Sum(node => node.Engine!.Figures.Keys)));
    }
}
