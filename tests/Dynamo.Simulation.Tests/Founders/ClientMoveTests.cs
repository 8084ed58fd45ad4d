using Dynamo.Client;
using Dynamo.Client.Startup;
using Dynamo.Simulation.Tests.World;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Simulation.Tests.Founders;

/// <summary>A running client, whose cluster is replaced by another of the same name at the same addresses.</summary>
public sealed class ClientMoveTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Calls_and_the_health_check_fail_and_name_both_ids(bool fromCopies) => Run(isVolatile: false, (cluster, client) =>
    {
        var formerId = cluster.Nodes[0].ClusterId;
        Restart(cluster, node => (fromCopies ? node.Disk.Copy() : node.Disk.Wipe)());
        cluster.Init(fromCopies);

        var put = cluster.Run(client.TryPutAsync("new", new byte[1], DynamoContext.None), Limit);
        var check = new DynamoHealthCheck(client);
        var health = cluster.Run(check.CheckHealthAsync(new() { Registration = new("dynamo", check, null, null) }), Limit);

        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.False(Assert.IsType<DynamoUnavailableException>(put.Error).MayHaveTakenEffect);
        foreach (var message in new[] { put.Error.Message, health.Description })
        {
            Assert.Contains($"(id {formerId})", message, StringComparison.Ordinal);
            Assert.Contains($"(id {cluster.Nodes[0].ClusterId})", message, StringComparison.Ordinal);
        }
        Assert.False(cluster.Run(cluster.Client("restarted", resendsPuts: false).GetAsync("new"), Limit).IsFound);
    });

    [Fact]
    public void The_client_serves_again_when_its_own_cluster_returns() => Run(isVolatile: false, (cluster, client) =>
    {
        var volumes = cluster.Nodes.ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        Restart(cluster, node => node.Disk.Wipe());
        cluster.Init();
        Assert.False(cluster.Run(client.TryGetAsync("k0"), Limit).IsDone);

        Restart(cluster, node => volumes[node]());
        cluster.World.RunFor(TimeSpan.FromSeconds(10));

        Assert.True(cluster.Run(client.GetAsync("k0"), Limit).IsFound);
    });

    [Fact]
    public void A_cluster_in_memory_is_followed_through_each_restart() => Run(isVolatile: true, (cluster, client) =>
    {
        for (var restarts = 0; restarts < 2; restarts++)
        {
            Restart(cluster, _ => { });
            cluster.Init();

            var gets = Enumerable.Range(0, 32).Select(i => client.TryGetAsync($"k{i}"));

            Assert.All(cluster.Run(Task.WhenAll(gets), Limit), get => Assert.True(get.IsDone, $"{get}"));
        }
    });

    private static void Restart(SimCluster cluster, Action<SimNode> changeDisk)
    {
        foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
        foreach (var node in cluster.Nodes) changeDisk(node);
        foreach (var node in cluster.Nodes) cluster.Start(node);
    }

    private static void Run(bool isVolatile, Action<SimCluster, DynamoClient> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3) { IsVolatile = isVolatile });
        cluster.AwaitFounding();
        var client = cluster.Client("app", resendsPuts: false);
        cluster.Run(client.OverwriteAsync("k0", new byte[1]), Limit);
        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        test(cluster, client);
    });
}
