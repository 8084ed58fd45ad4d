using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Commands;

public sealed class StatusWarningTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("max = 5", "full, with 5 of 5 hints (dynamo.hints.max)")]
    [InlineData("max-bytes = 1MiB", "of 1048576 bytes (dynamo.hints.max-bytes)")]
    public void A_full_hint_store_is_shown_until_it_drains(string limit, string expected)
    {
        var options = new SimOptions(Nodes: 4, Overrides: $"dynamo.hints.{limit}\n") { MoveRate = "100MiB" };
        using var cluster = new SimCluster(new SimWorld(1, keepLog: false), options);
        var (client, warnings) = (cluster.Client("c1", resendsPuts: true), WarningsOf(cluster));
        cluster.Kill(cluster.Nodes[3], losesTail: false);
        cluster.World.RunFor(Limit);
        Assert.Empty(warnings());

        for (var i = 0; i < 30; i++) cluster.Run(client.PutAsync($"k{i}", new byte[400_000], DynamoContext.None), Limit);
        Assert.Contains(expected, warnings(), StringComparison.Ordinal);

        cluster.Start(cluster.Nodes[3]);
        cluster.World.RunFor(Limit);
        Assert.Empty(warnings());
    }

    [Fact]
    [Trait("Level", "Soak")]
    public void Many_siblings_are_shown_for_ten_minutes()
    {
        using var cluster = new SimCluster(new SimWorld(1, keepLog: false), new SimOptions(Nodes: 2));
        var (client, warnings) = (cluster.Client("c1", resendsPuts: false), WarningsOf(cluster));

        for (var i = 0; i < 21; i++)
        {
            Assert.Empty(warnings());
            cluster.Run(client.PutAsync("k", new[] { (byte)i }, DynamoContext.None), Limit);
        }

        cluster.World.RunFor(TimeSpan.FromMinutes(9));
        Assert.StartsWith("keys of bucket default had more than 20 siblings", warnings(), StringComparison.Ordinal);
        cluster.World.RunFor(TimeSpan.FromMinutes(1.1));
        Assert.Empty(warnings());
    }

    [Fact]
    public void A_founder_that_never_came_is_shown_until_it_does()
    {
        using var cluster = new SimCluster(new SimWorld(1, keepLog: false), new SimOptions(Nodes: 3) { HasLateFounder = true });
        var warnings = WarningsOf(cluster);
        cluster.World.RunFor(Limit);
        Assert.StartsWith("founder n3 owns partitions but was never seen", warnings(), StringComparison.Ordinal);

        cluster.Start(cluster.Nodes[2]);
        cluster.World.RunFor(Limit);
        Assert.Empty(warnings());
    }

    private static Func<string> WarningsOf(SimCluster cluster)
    {
        var admin = cluster.Admin("admin");
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        return () => string.Join('\n', cluster.Nodes.Where(node => node.Process.IsAlive)
            .SelectMany(node => cluster.Run(admin.StatusAsync(node.Address, Limit), Limit).Warnings));
    }
}
