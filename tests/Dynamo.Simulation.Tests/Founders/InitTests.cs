using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Disasters;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

public sealed class InitTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5), Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public void Empty_founders_wait_until_init_which_needs_them_all_and_is_safe_to_repeat() => Run((cluster, admin) =>
    {
        var (first, last) = (cluster.Nodes[0], cluster.Nodes[2]);
        cluster.World.RunFor(TimeSpan.FromSeconds(30));
        var why = Readiness.WhyNot(cluster.Run(admin.StatusAsync(first.Address, Timeout), Limit));
        Assert.Matches("^waits for a cluster.*mount its volume.*dynamo admin init", why);
        Assert.Empty(cluster.Run(admin.StopObstaclesAsync(first.Address, first.Id, Timeout), Limit));

        cluster.Kill(last, losesTail: false);
        var refusal = Assert.Throws<DynamoUnavailableException>(() => cluster.Run(admin.InitAsync(first.Address, Timeout), Limit));
        Assert.EndsWith("these do not: n3", refusal.Message, StringComparison.Ordinal);

        cluster.Start(last);
        var results = cluster.Run(Task.WhenAll(cluster.Nodes.Select(node => admin.InitAsync(node.Address, Limit))), Limit);
        var again = cluster.Run(admin.InitAsync(last.Address, Timeout), Limit);
        Assert.Single(results, result => result.IsNew);
        Assert.All(results, result => Assert.Equal(again, result with { IsNew = false }));
        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Nodes, node => Assert.Equal(again.Id, node.ClusterId));
    });

    [Fact]
    public void Clusters_that_are_founded_in_one_millisecond_have_different_ids()
    {
        long[] ids = [IdInWorld(1), IdInWorld(2)];

        Assert.Equal(FoundingIds.TimeOf(ids[0]), FoundingIds.TimeOf(ids[1]));
        Assert.NotEqual(ids[0], ids[1]);

        static long IdInWorld(int seed) => OwnThread.Run(() =>
        {
            using var cluster = new SimCluster(new SimWorld(seed), new(Nodes: 1));
            cluster.AwaitFounding();
            return cluster.Nodes[0].ClusterId!.Value;
        });
    }

    [Fact]
    [Trait("Level", "Soak")]
    public void A_crash_of_all_nodes_at_any_moment_of_init_gives_one_cluster_and_no_loss()
    {
        for (var ms = 0; ms < 120; ms += 4)
        {
            Run((cluster, _) =>
            {
                cluster.World.RunFor(TimeSpan.FromSeconds(1));
                cluster.TellInit();
                cluster.World.RunFor(TimeSpan.FromMilliseconds(ms));
                foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: true);
                foreach (var node in cluster.Nodes) cluster.Start(node);
                cluster.Init();
                cluster.World.RunFor(TimeSpan.FromSeconds(8));

                Assert.NotNull(Assert.Single(cluster.Nodes.Select(node => node.ClusterId).Distinct()));
                Assert.All(cluster.Nodes, node => Assert.False(PossibleLoss.Stands(node.FullState) || !node.Engine!.Gaps.IsEmpty, $"{ms} ms"));
            });
        }
    }

    [Fact]
    public void Empty_nodes_wait_again_if_the_cluster_that_they_have_chosen_vanishes() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3));
        cluster.AwaitFounding();
        var (empty, last) = (cluster.Nodes.Take(2).ToArray(), cluster.Nodes[2]);
        var formerId = last.ClusterId;
        foreach (var node in empty) cluster.Kill(node, losesTail: false);
        foreach (var node in empty) node.Disk.Wipe();
        var informed = new HashSet<SimProcess>();
        cluster.World.Arrived += (at, message) =>
        {
            if (message is not ClusterDirectory directory || directory.Node != last.Id || !informed.Add(at)) return;
            cluster.World.Network.Cut(at.Name, last.Id.Name);
        };
        foreach (var node in empty) cluster.Start(node);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(empty, node => Assert.True(informed.Contains(node.Process) && node.ClusterId is null));

        cluster.Kill(last, losesTail: false);
        last.Disk.Wipe();
        cluster.Start(last);
        cluster.World.Network.Heal();
        cluster.Init();

        Assert.True(cluster.World.RunUntil(() => cluster.Nodes.All(node => node.ClusterId > formerId), Limit));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void No_record_passes_between_twins(bool fromCopies, bool holdsLevel) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 5) { HoldsLevel = holdsLevel });
        cluster.AwaitFounding();
        Assert.Empty(new TwinCluster(cluster).RunIncident(new Random(2), fromCopies, work: () => { }));
    });

    [Fact]
    public void A_node_that_had_a_disk_of_another_cluster_joins_at_once_when_it_is_empty() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3));
        cluster.AwaitFounding();
        var strangers = cluster.Nodes.Skip(1).ToArray();
        foreach (var overrides in new[] { "dynamo.cluster { founders = [], seeds = [] }", "" })
        {
            foreach (var node in strangers) node.Overrides = overrides;
            foreach (var node in strangers) cluster.StartEmpty(node);
            cluster.World.RunFor(TimeSpan.FromSeconds(10));
            Assert.All(strangers, node => Assert.Equal(overrides == "", node.ClusterId == cluster.Nodes[0].ClusterId));
        }
    });

    [Fact]
    public void Nodes_in_memory_found_a_cluster_by_themselves() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3) { IsVolatile = true });
        cluster.AwaitFounding();
        var former = cluster.Nodes[0].ClusterId;
        cluster.StartEmpty([.. cluster.Nodes]);
        cluster.World.RunFor(TimeSpan.FromSeconds(14));
        Assert.True(Assert.Single(cluster.Nodes.Select(node => node.ClusterId).Distinct()) > former);
    });

    [Fact]
    public void The_only_founder_in_memory_waits_for_seeds_that_are_out_of_reach() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 1, Spares: 2) { IsVolatile = true });
        var founder = new FounderOperator(cluster);
        cluster.AwaitFounding();
        founder.GrowTo(3);
        var id = founder.Node.ClusterId;

        founder.LoseDiskAlone();
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.Null(founder.Node.ClusterId);

        cluster.World.Network.Heal();
        Assert.True(cluster.World.RunUntil(() => founder.Node.ClusterId == id, Limit));
    });

    [Fact]
    public void Seeds_that_each_name_only_themselves_as_founders_found_no_cluster() => Run((cluster, admin) =>
    {
        cluster.SwapDisks([.. cluster.Nodes], node => node.Overrides = $"dynamo.cluster.founders = [{node.Id}]");
        cluster.World.RunFor(TimeSpan.FromSeconds(3));

        Task[] inits = [.. cluster.Nodes.Select(node => admin.InitAsync(node.Address, Timeout))];

        Assert.All(inits, init => Assert.Contains(
            "has other dynamo.cluster.founders", Assert.Throws<DynamoBadRequestException>(() => cluster.Finish(init)).Message,
            StringComparison.Ordinal));
        Assert.All(cluster.Nodes, node => Assert.Null(node.ClusterId));
    });

    [Fact]
    public void A_node_without_founders_and_seeds_lets_no_other_in_until_it_has_either() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 1, Spares: 1));
        var (lone, other, admin) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Admin("admin"));
        lone.Overrides = "dynamo.cluster { founders = [], seeds = [] }";
        cluster.StartEmpty(lone);
        cluster.Start(other);
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        var refusal = Assert.Throws<DynamoBadRequestException>(() => cluster.Finish(admin.JoinAsync(lone.Address, other.Address, Limit)));
        Assert.Contains("neither dynamo.cluster.founders nor seeds", refusal.Message, StringComparison.Ordinal);

        cluster.SwapDisks([lone], node => node.Overrides = "");
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(1, cluster.Run(admin.StageAsync(lone.Address, other.Id, ChangeKind.Join, by: null, Limit), Limit));
    });

    [Theory]
    [InlineData("n = 2")]
    [InlineData("conflicts = last-write-wins")]
    public void A_start_with_other_defaults_is_refused(string setting) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3));
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        var refusal = Assert.Throws<StoreException>(
            () => cluster.SwapDisks([.. cluster.Nodes], node => node.Overrides = $"dynamo.bucket.{setting}"));
        Assert.Contains("dynamo.bucket.n = 3 and dynamo.bucket.conflicts = siblings", refusal.Message, StringComparison.Ordinal);
    });

    private static void Run(Action<SimCluster, DynamoAdmin> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3));
        cluster.AwaitFounding();
        cluster.StartEmpty([.. cluster.Nodes]);
        test(cluster, cluster.Admin("admin"));
    });
}
