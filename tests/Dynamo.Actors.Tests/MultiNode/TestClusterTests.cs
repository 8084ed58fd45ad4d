using System.Text;
using Akka.Actor;
using Akka.Remote;
using Dynamo.Client;
using Dynamo.Client.Messages;
using Dynamo.Core.Ring;
using Dynamo.Testing;

namespace Dynamo.Actors.Tests.MultiNode;

[Trait("Level", "Gate")]
public sealed class TestClusterTests : MultiNodeTest
{
    private static readonly TestClusterOptions Stock = new() { Hocon = File.ReadAllText("stock-akka.conf") };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_on_both_sides_of_a_partition_become_siblings(bool isStock)
    {
        await using var cluster = await TestCluster.StartAsync(4, isStock ? Stock : null);
        var (left, right) = (cluster.ClientAt(cluster.Nodes[0]), cluster.ClientAt(cluster.Nodes[3]));

        await cluster.PartitionAsync(cluster.Nodes[0], cluster.Nodes[1]);
        await left.PutAsync("cart", "tea"u8.ToArray(), DynamoContext.None);
        await right.PutAsync("cart", "lamp"u8.ToArray(), DynamoContext.None);
        Assert.Equal(["tea"], Texts(await left.GetAsync("cart")));
        Assert.Equal(["lamp"], Texts(await right.GetAsync("cart")));
        await Assert.ThrowsAsync<InvalidOperationException>(cluster.AwaitConvergenceAsync);

        await cluster.HealAsync();
        await cluster.AwaitConvergenceAsync();
        Assert.Equal(["lamp", "tea"], Texts(await left.GetAsync("cart", new RequestSettings(R: 1))));
    }

    [Fact]
    public async Task A_restart_with_data_is_not_taken_for_a_rollback()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var dynamo = await cluster.ConnectAsync();
        var generations = Generations();

        foreach (var node in cluster.Nodes)
        {
            await dynamo.OverwriteAsync("cart", "tea"u8.ToArray(), new(W: 3));
            await cluster.CrashAsync(node);
            await cluster.AwaitMembershipAsync();
            await cluster.RestartAsync(node);
        }
        await cluster.AwaitConvergenceAsync();

        Assert.Equal(generations, Generations());

        long[] Generations() => [.. cluster.Nodes.Select(node => cluster.EngineOf(node).Gaps.Generation)];
    }

    [Fact]
    public async Task Clusters_differ_in_the_store_ids_that_give_their_own_ids_random_bits()
    {
        await using var first = await TestCluster.StartAsync(1);
        await using var second = await TestCluster.StartAsync(1);

        Assert.NotEqual(first.EngineOf(first.Nodes[0]).Store, second.EngineOf(second.Nodes[0]).Store);
    }

    [Fact]
    public async Task Stock_Akka_keeps_data_through_join_crash_hints_and_leave()
    {
        await using var cluster = await TestCluster.StartAsync(3, Stock);
        var (first, victim) = (cluster.Nodes[0], cluster.Nodes[1]);
        Assert.IsType<RemoteActorRefProvider>(((ExtendedActorSystem)cluster.SystemOf(first)).Provider);
        var dynamo = await cluster.ConnectAsync();
        var large = new byte[1_000_000];
        new Random(1).NextBytes(large);
        await dynamo.PutAsync("large", large, DynamoContext.None);

        var joined = await cluster.JoinAsync();
        await cluster.CrashAsync(victim);
        await cluster.AwaitMembershipAsync();
        var keys = Enumerable.Range(0, 20).Select(i => $"key-{i}").ToArray();
        foreach (var key in keys) await dynamo.PutAsync(key, "v"u8.ToArray(), DynamoContext.None, new(W: 3));
        Assert.NotEqual(0, cluster.Nodes.Sum(node => cluster.EngineOf(node).Figures.Hints));

        await cluster.RestartAsync(victim);
        await cluster.AwaitConvergenceAsync();
        await cluster.LeaveAsync(first);

        Assert.Equal(keys.Length + 1, cluster.EngineOf(joined).Figures.Keys);
        foreach (var key in keys) Assert.Equal(["v"], Texts(await dynamo.GetAsync(key)));
        Assert.Equal(large, (await dynamo.GetAsync("large")).Values.Single().ToArray());
    }

    [Fact]
    public async Task One_node_serves_a_proxy_and_restarts_with_or_without_its_data()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster.Nodes[0];
        cluster.ProxyIn(Sys).Tell(new DynamoProxy.Put("cart", "tea"u8.ToArray(), DynamoContext.None), TestActor);
        await ExpectMsgAsync<DynamoProxy.Stored>(Limit);

        await cluster.RestartAsync(node);
        Assert.Equal(["tea"], Texts(await cluster.ClientAt(node).GetAsync("cart")));
        await cluster.RestartAsync(node, withData: false);
        Assert.False((await cluster.ClientAt(node).GetAsync("cart")).IsFound);

        await Assert.ThrowsAsync<ArgumentException>(() => cluster.CrashAsync(new NodeId("n9")));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.PartitionAsync(node));
    }

    private static IEnumerable<string> Texts(GetResult got) =>
        got.Values.Select(value => Encoding.UTF8.GetString(value.Span)).Order();
}
