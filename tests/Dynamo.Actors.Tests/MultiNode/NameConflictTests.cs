using System.Diagnostics.Metrics;
using Akka.Actor;
using Dynamo.Actors.Node;
using Dynamo.Actors.Telemetry;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.MultiNode;

/// <summary>Two live nodes with one name: the second one ends. A node that comes back at another address is no second one.</summary>
[Trait("Level", "Gate")]
public sealed class NameConflictTests : Akka.TestKit.Xunit2.TestKit
{
    // A busy machine is no fault: a node that lives has this long, five times over, to say so.
    private const string Patient = "dynamo.gossip.probe-timeout = 4s";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(40);

    [Fact]
    public async Task A_second_node_with_an_empty_store_ends_and_every_node_names_the_conflict()
    {
        await using var cluster = await TestCluster.StartAsync(3, new() { Hocon = Patient });
        await using var admin = DynamoAdmin.Open();
        var counted = 0;
        using var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>((_, measurement, _, _) => Interlocked.Add(ref counted, (int)measurement));
        listener.EnableMeasurementEvents(NodeMetrics.NameConflicts);
        listener.Start();
        var second = cluster.StartSecond(Given.N1, new MemoryEngine(new StoreId(99)));
        await AssertGoneAsync(cluster, second);
        await AssertKeptAsync(cluster, admin);
        foreach (var node in cluster.Nodes)
        {
            await AwaitAssertAsync(
                async () => Assert.Contains((await admin.StatusAsync(cluster.AddressOf(node), Limit)).Warnings, w => w.StartsWith($"two live nodes are named n1: the one at {cluster.AddressOf(Given.N1)} stays", StringComparison.Ordinal)),
                Limit, Given.Often);
        }
        // A node counts after it has told.
        await AwaitAsync(() => Task.FromResult(Volatile.Read(ref counted) >= 3));
        Assert.Equal(3, Volatile.Read(ref counted));
    }

    [Fact]
    public async Task A_copy_of_a_running_nodes_store_ends_before_it_serves_anyone()
    {
        await using var cluster = await TestCluster.StartAsync(3, new() { Hocon = Patient });
        await using var admin = DynamoAdmin.Open();
        var copy = new MemoryEngine(cluster.EngineOf(Given.N1).Store);
        await copy.SetMetaAsync("cluster", cluster.EngineOf(Given.N1).GetMeta("cluster")!);
        var before = copy.GetMeta("cluster");
        var second = cluster.StartSecond(Given.N1, copy);
        await AssertGoneAsync(cluster, second);
        // It wrote nothing: started again, it is known for a copy again.
        Assert.Equal(before, copy.GetMeta("cluster"));
        Assert.Equal(0, copy.Figures.Keys);
        await AssertKeptAsync(cluster, admin);
    }

    [Fact]
    public async Task A_node_that_takes_a_name_while_its_holder_is_stopped_keeps_it()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var admin = DynamoAdmin.Open();
        var former = cluster.AddressOf(Given.N1);
        var store = cluster.EngineOf(Given.N1);
        await cluster.CrashAsync(Given.N1);
        cluster.StartElsewhere(Given.N1, withData: false);
        await cluster.AwaitMembershipAsync();
        // The machine with the first one is back.
        var first = cluster.StartSecond(Given.N1, store);
        await AssertGoneAsync(cluster, first);
        await AssertKeptAsync(cluster, admin);
        Assert.NotEqual(former, cluster.AddressOf(Given.N1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_crashed_comes_back_at_another_address(bool withData)
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var admin = DynamoAdmin.Open();
        await cluster.CrashAsync(Given.N1);
        cluster.StartElsewhere(Given.N1, withData);
        await cluster.AwaitMembershipAsync();
        await AssertKeptAsync(cluster, admin);
        await using var dynamo = await cluster.ConnectAsync();
        await dynamo.PutAsync("key", "value"u8.ToArray(), DynamoContext.None, new RequestSettings(W: 3));
    }

    [Fact]
    public async Task A_node_comes_back_at_another_address_although_its_namesake_in_another_cluster_has_the_former_one()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var admin = DynamoAdmin.Open();
        var former = cluster.AddressOf(Given.N1);
        await cluster.CrashAsync(Given.N1);
        var alone = "dynamo.cluster { founders = [], seeds = [] }";
        var namesake = cluster.StartSecond(Given.N1, new MemoryEngine(new StoreId(99)), alone, at: former);
        await AwaitAsync(async () => (await admin.ClusterAsync(former, TimeSpan.FromSeconds(1))).Ring.Epoch > 0);

        cluster.StartElsewhere(Given.N1, withData: true);

        await cluster.AwaitMembershipAsync();
        await AssertKeptAsync(cluster, admin);
        Assert.False(IsGone(namesake));
    }

    [Fact]
    public async Task Of_two_nodes_that_begin_together_with_one_name_and_no_other_member_exactly_one_ends()
    {
        await using var cluster = await TestCluster.StartAsync(1, new() { Hocon = "dynamo.bucket { n = 1, r = 1, w = 1 }" });
        var second = cluster.StartSecond(Given.N1, new MemoryEngine(new StoreId(99)));
        await AwaitAsync(() => Task.FromResult(IsGone(second) || IsGone(cluster.SystemOf(Given.N1))));
        Assert.NotEqual(IsGone(second), IsGone(cluster.SystemOf(Given.N1)));
    }

    private static bool IsGone(ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason is NodeGone;

    private async Task AssertGoneAsync(TestCluster cluster, ActorSystem second)
    {
        await AwaitAsync(() => Task.FromResult(IsGone(second)));
        var gone = (NodeGone)CoordinatedShutdown.Get(second).ShutdownReason;
        Assert.True(gone.IsExpelled);
        Assert.StartsWith($"node n1 ended: a live node at {cluster.AddressOf(Given.N1)} has its name in cluster dynamo (dynamo.node.name)", gone.Words, StringComparison.Ordinal);
    }

    // Every node comes to know n1 at its address, and none has ended. Before that they may agree on the former address.
    private async Task AssertKeptAsync(TestCluster cluster, DynamoAdmin admin)
    {
        foreach (var node in cluster.Nodes)
        {
            await AwaitAssertAsync(
                async () => Assert.Equal(cluster.AddressOf(Given.N1), (await admin.ClusterAsync(cluster.AddressOf(node), Limit)).Find(Given.N1)!.Address), Limit, Given.Often);
        }
        Assert.All(cluster.Nodes, node => Assert.False(IsGone(cluster.SystemOf(node))));
    }

    private Task AwaitAsync(Func<Task<bool>> holds) => AwaitAssertAsync(async () => Assert.True(await holds()), Limit, Given.Often);
}
