using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Repairs;

/// <summary>Nodes of a cluster of three lose their disks after all three have acknowledged a key.</summary>
public sealed class RefillTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly RequestSettings One = new(R: 1);

    [Fact]
    public void A_refill_waits_for_a_dead_owner_across_a_restart_and_says_so() => Run((cluster, client, admin) =>
    {
        cluster.Kill(cluster.Nodes[2], losesTail: false);
        Wipe(cluster, 1);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        cluster.Kill(cluster.Nodes[0], losesTail: false);
        cluster.Start(cluster.Nodes[0]);
        cluster.World.RunFor(TimeSpan.FromSeconds(20));

        Assert.Contains("waiting for n3", Warnings(cluster, admin), StringComparison.Ordinal);
        Assert.Contains("refilling", cluster.Run(client.TryGetAsync("k"), Limit).Error!.Message, StringComparison.Ordinal);
        Assert.True(cluster.Run(client.TryPutAsync("other", new byte[1], DynamoContext.None), Limit).IsDone);

        cluster.Start(cluster.Nodes[2]);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(cluster.Run(client.GetAsync("k", new RequestSettings(R: 3)), Limit).IsFound);
        Assert.Equal("", Warnings(cluster, admin));
    });

    [Fact]
    public void Two_empty_nodes_that_meet_each_other_first_still_know_that_they_are_incomplete() => Run((cluster, client, _) =>
    {
        cluster.World.StallsRepair = true;
        foreach (var node in new[] { "n1", "n2" }) cluster.World.Network.Cut(node, "n3");
        Wipe(cluster, 2);
        cluster.World.RunFor(TimeSpan.FromSeconds(4));
        cluster.World.Network.Heal();
        cluster.World.RunFor(TimeSpan.FromSeconds(10));

        Assert.All(cluster.Nodes.Take(2), node => Assert.False(node.Engine!.Gaps.IsEmpty));
        Assert.True(cluster.Run(client.GetAsync("k", One), Limit).IsFound);
    });

    // Incarnations alone would not show that this store has a predecessor.
    [Fact]
    public void An_empty_node_that_refutes_the_suspicion_of_its_former_life_still_refills() => OwnThread.Run(() =>
    {
        var world = new SimWorld(3);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3));
        var lost = cluster.Nodes.Skip(1).ToArray();
        world.RunFor(TimeSpan.FromSeconds(5));
        foreach (var node in lost) world.Network.Cut("n1", node.Id.Name);
        world.RunFor(TimeSpan.FromSeconds(5));
        world.StallsRepair = true;
        cluster.StartEmpty(lost);
        world.RunFor(TimeSpan.FromSeconds(0.5));

        world.Network.Heal();
        cluster.StartEmpty(lost[0]);
        world.RunFor(TimeSpan.FromSeconds(10));

        Assert.All(lost, node => Assert.False(node.Engine!.Gaps.IsNewStore));
        return 0;
    });

    [Fact]
    public void Without_a_complete_replica_the_partitions_are_served_again_and_status_names_them() => Run((cluster, client, admin) =>
    {
        cluster.World.StallsRepair = true;
        foreach (var node in cluster.Nodes)
        {
            Wipe(cluster, node);
            cluster.World.RunFor(TimeSpan.FromSeconds(8));
        }
        Assert.False(cluster.Run(client.TryGetAsync("k", One), Limit).IsDone);

        cluster.World.StallsRepair = false;
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.False(cluster.Run(client.GetAsync("k"), Limit).IsFound);
        Assert.Contains("no complete replica left", Warnings(cluster, admin), StringComparison.Ordinal);
    });

    [Fact]
    public void A_store_that_was_rolled_back_learns_it_from_its_peers_and_refills() => Run((cluster, client, _) =>
    {
        var (world, rolledBack) = (cluster.World, cluster.Nodes[1]);
        for (var i = 0; i < 10; i++) cluster.Finish(client.PutAsync($"k{i}", new byte[1], DynamoContext.None, new RequestSettings(W: 3)));
        world.RunFor(TimeSpan.FromSeconds(2));
        world.StallsRepair = true;
        cluster.Kill(rolledBack, losesTail: false);
        rolledBack.Disk.RollBack(commits: 5);
        cluster.Start(rolledBack);
        world.RunFor(TimeSpan.FromSeconds(3));
        Assert.False(rolledBack.Engine!.Gaps.IsEmpty);

        world.StallsRepair = false;
        Assert.True(world.RunUntil(() => rolledBack.Engine.Gaps.IsEmpty, Limit));
        Assert.Equal(11, rolledBack.Engine.Figures.Keys);
        cluster.Kill(rolledBack, losesTail: false);
        cluster.Start(rolledBack);
        Assert.False(world.RunUntil(() => !rolledBack.Engine.Gaps.IsEmpty, TimeSpan.FromSeconds(5)));
    });

    [Fact]
    public void A_bucket_or_a_request_may_choose_a_stale_read_to_a_refusal() => Run((cluster, client, admin) =>
    {
        cluster.Kill(cluster.Nodes[2], losesTail: false);
        Wipe(cluster, 1);
        cluster.World.RunFor(TimeSpan.FromSeconds(15));
        Assert.Contains("allow-stale", cluster.Run(client.TryGetAsync("k"), Limit).Error!.Message, StringComparison.Ordinal);
        var began = cluster.World.Now;
        Assert.True(cluster.Run(client.GetAsync("k", new() { AllowStale = true }), Limit) is { IsFound: true, MayBeStale: true });
        Assert.InRange(cluster.World.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));

        cluster.Finish(admin.SetStaleReadsAsync(cluster.Nodes[1].Address, "default", isAllowed: true, Limit));
        Assert.True(cluster.Run(client.GetAsync("k"), Limit) is { IsFound: true, MayBeStale: true });
        Assert.True(cluster.Run(client.ListPageAsync("default", default, ""), Limit) is { Keys.Count: 1, MayBeStale: true });
        Assert.False(cluster.Run(client.TryGetAsync("k", new() { AllowStale = false }), Limit).IsDone);
        Assert.False(cluster.Run(client.TryGetAsync("k", new(R: 2)), Limit).IsDone);
        Assert.False(cluster.Run(client.TryOverwriteAsync("k", new byte[1]), Limit).IsDone);
        Assert.False(cluster.Run(client.TryPutIfAbsentAsync("other", new byte[1], new() { AllowStale = true }), Limit).IsDone);
        Assert.Throws<DynamoQuorumException>(() => cluster.Finish(client.RemoveAsync("k")));

        cluster.Finish(admin.SetStaleReadsAsync(cluster.Nodes[0].Address, "default", isAllowed: false, Limit));
        Assert.False(cluster.Run(client.TryGetAsync("k"), Limit).IsDone);
    });

    [Fact]
    public void An_empty_node_that_knows_no_cluster_yet_acknowledges_no_change_of_a_bucket() => Run((cluster, _, _) =>
    {
        foreach (var node in new[] { "n2", "n3" }) cluster.World.Network.Cut("n1", node);
        Wipe(cluster, 1);

        var change = cluster.Admin("late").ChangeBucketAsync(cluster.Nodes[0].Address, "b", same => same, TimeSpan.FromSeconds(2));

        Assert.StartsWith("node n1 waits for a cluster", Assert.Throws<DynamoUnavailableException>(() => cluster.Finish(change)).Message);
    });

    private static void Run(Action<SimCluster, DynamoClient, DynamoAdmin> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new SimOptions(Nodes: 3));
        var client = cluster.Client("c1", resendsPuts: false);
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        cluster.Finish(client.PutAsync("k", new byte[1], DynamoContext.None, new RequestSettings(W: 3)));
        test(cluster, client, cluster.Admin("admin"));
        return 0;
    });

    private static void Wipe(SimCluster cluster, int nodes)
    {
        foreach (var node in cluster.Nodes.Take(nodes)) Wipe(cluster, node);
    }

    private static void Wipe(SimCluster cluster, SimNode node)
    {
        cluster.Kill(node, losesTail: false);
        node.Disk.Wipe();
        cluster.Start(node);
    }

    private static string Warnings(SimCluster cluster, DynamoAdmin admin) => string.Concat(cluster.Nodes
        .Where(node => node.Process.IsAlive).SelectMany(node => cluster.Run(admin.StatusAsync(node.Address, Limit), Limit).Warnings));
}
