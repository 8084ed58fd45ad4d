using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Client.Paging;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Commands whose time must not grow with the partitions, or with the nodes that are down.</summary>
[Trait("Level", "Soak")]
public sealed class FleetTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public void A_listing_of_few_keys_takes_a_tenth_of_a_round_trip_per_partition_and_keeps_its_order()
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3, Partitions: 256) { MoveRate = "16MiB" });
        var client = cluster.Client("c1", resendsPuts: false);
        world.RunFor(TimeSpan.FromSeconds(15));
        DynamoKey[] keys = [.. Enumerable.Range(0, 100).Select(i => new DynamoKey($"key-{i}"))];
        foreach (var key in keys) cluster.Run(client.PutAsync(key, new byte[1], DynamoContext.None), Limit);
        var (ring, began) = (cluster.State.Ring.Serving, world.Now);
        foreach (var key in keys)
        {
            var token = ListToken.Of(new(ring.Tokens(ring.PartitionOf(key.ToStorageKey().Token)).First, null));
            cluster.Run(client.ListPageAsync("default", default, token, max: 1), Limit);
        }
        var serial = (world.Now - began) / keys.Length * ring.PartitionCount;

        began = world.Now;
        var listed = cluster.Run(client.ListAsync("default").ToArrayAsync().AsTask(), Limit);

        Assert.InRange(world.Now - began, TimeSpan.Zero, serial / 10);
        Assert.Equal(keys.OrderBy(key => key.ToStorageKey().Token.Value), listed);
        var paged = new List<DynamoKey>();
        for (var token = ""; token is not null;)
        {
            (var page, token) = cluster.Run(client.ListPageAsync("default", default, token, max: 7), Limit);
            paged.AddRange(page);
        }
        Assert.Equal(listed, paged);
    }

    [Fact]
    public void Can_stop_waits_no_timeout_for_a_node_that_is_known_to_be_down()
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3));
        var admin = cluster.Admin("operator");
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Kill(cluster.Nodes[2], losesTail: false);
        world.RunFor(TimeSpan.FromSeconds(15));

        var obstacles = admin.StopObstaclesAsync(cluster.Nodes[0].Address, cluster.Nodes[1].Id, TimeSpan.FromSeconds(30));

        Assert.Equal([$"{cluster.Nodes[2].Id} is down"], cluster.Run(obstacles, TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public void Admin_calls_name_a_node_that_is_known_to_be_down_and_wait_no_timeout_for_it()
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 4, Partitions: 8));
        var (admin, contact, dead) = (cluster.Admin("operator"), cluster.Nodes[0].Address, cluster.Nodes[2].Id);
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Kill(cluster.Nodes[2], losesTail: false);
        world.RunFor(TimeSpan.FromSeconds(15));
        var info = Soon(admin.ClusterAsync(contact, Limit));

        AssertNamed(Soon(admin.SetFeedAsync(contact, "default", TimeSpan.FromHours(1), Limit)));
        AssertNamed(Soon(admin.FeedsAsync(contact, Limit))[0].Unreached);
        AssertNamed(Soon(admin.Nodes.DownAsync(info.Directory, Limit, default)));
        AssertNamed(Soon(admin.AllBucketSizesAsync(info, Limit, default)).Skipped);
        AssertNamed(Soon(admin.TransfersAsync(contact, Limit)).Where(node => node.Receiving is null).Select(node => node.Node));
        AssertNamed(Soon(Backup.Nodes.ClusterContents.ReadAsync(admin, contact, 2, Limit, default)).Down);
        using var stores = new Backup.Nodes.ClusterStores(admin.Nodes, info.Directory, Limit, default);
        Soon(stores.AskAllAsync(store => store.HintOwnersAsync()));
        AssertNamed(stores.Lost.Keys);
        AssertNamed(Soon(ClusterStatus.ReadAsync(admin, contact, info, Limit, default)).Statuses.Skipped);
        var hints = Soon(HintsDocument.ReadAsync(admin, info, Limit, default));
        AssertNamed(hints.Nodes.Where(node => !node.Answers).Select(node => new NodeId(node.Node)));
        Soon(admin.ExplainAsync(contact, new DynamoKey("key"), Limit));
        Soon(admin.VerifyAsync(contact, Limit));
        Soon(admin.ForceRemoveAsync(contact, dead, Limit));
        AssertNamed(Soon(admin.SpreadAsync(contact, Limit)));
        Soon(admin.PlanAsync(contact, Limit));

        // A member that only the contact cannot reach is not skipped.
        var mistaken = info.Directory with { Unreachable = [cluster.Nodes[1].Id, dead] };
        AssertNamed(Soon(admin.Nodes.DownAsync(mistaken, Limit, default)));

        T Soon<T>(Task<T> call) => cluster.Run(call, TimeSpan.FromSeconds(2));

        void AssertNamed(IEnumerable<NodeId> skipped) => Assert.Equal(dead, Assert.Single(skipped));
    }
}
