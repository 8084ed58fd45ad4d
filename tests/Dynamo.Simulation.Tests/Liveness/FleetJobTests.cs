using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Jobs beside nodes that are down, in courses that the scenario "fleet" does not take.</summary>
public sealed class FleetJobTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plan_waits_for_a_node_that_is_down_and_starts_unless_it_is_cleared(bool clears)
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4, Spares: 1));
        var (contact, down, spare, admin) = (run.Nodes[0].Address, run.Nodes[3], run.Nodes[4], run.Cluster.Admin("planner"));
        run.Start(spare);
        run.Kill(down);
        run.Await(admin.StageAsync(contact, spare.Id, ChangeKind.Join, null, Timeout));
        var plan = run.Await(admin.PlanAsync(contact, Timeout));

        Assert.Throws<DynamoBadRequestException>(() => run.Cluster.Finish(admin.SubmitAsync(contact, plan, Timeout)));
        Assert.False(run.Await(admin.ClusterAsync(contact, Timeout)).IsPlanWaiting);
        Assert.Equal([down.Id], run.Await(admin.CommitWhenPossibleAsync(contact, plan, Timeout)));
        run.Pass(5);
        Assert.Contains(run.Await(admin.StatusAsync(run.Nodes[1].Address, Timeout)).Warnings, text => text.Contains("waits for n4"));
        Assert.True(run.Await(admin.ClusterAsync(contact, Timeout)).IsPlanWaiting);
        Assert.Equal((1, PlanFate.Pending), (run.Cluster.State.Ring.Epoch, plan.FateIn(run.Cluster.State)));
        Assert.Throws<DynamoBadRequestException>(() => run.Await(admin.LeaveAsync(contact, run.Nodes[1].Id, Timeout)));

        // The other nodes start the plan before they hear of the clear.
        foreach (var other in run.Nodes[1..]) run.Cluster.World.Network.Cut("n1", other.Id.Name);
        if (clears) run.Cluster.Finish(admin.ClearAsync(contact, Timeout));
        run.Start(down);
        Assert.Equal(plan.Plan.Id, run.Nodes[1].State.Ring.PlanId);
        run.Cluster.World.Network.Heal();
        run.Pass(30);

        Assert.Equal(!clears, run.Cluster.State.Ring.Serving.Nodes.Contains(spare.Id));
        Assert.Equal(clears ? PlanFate.Dropped : PlanFate.Done, plan.FateIn(run.Cluster.State));
    }

    [Fact]
    public void A_split_moves_no_record_and_keeps_tokens_and_cursors()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5, Partitions: 4));
        var (contact, admin, client) = (run.Nodes[0].Address, run.Cluster.Admin("planner"), run.Cluster.Client("reader", false));
        var mirror = run.Follow(Workload.Plain);
        run.Put([.. Enumerable.Range(0, 40).Select(_ => run.Workload.FreshKey(Workload.Plain))]);
        Assert.Null(run.Await(mirror.CatchUpAsync()));
        var pages = new List<ListPage> { new([], "") };
        while (pages[^1].Next is { } token) pages.Add(run.Await(client.ListPageAsync(Workload.Plain, default, token, max: 1)));
        var keys = run.Nodes.Select(node => node.Engine!.Figures.Keys).ToArray();

        run.Cluster.Finish(admin.SplitAsync(contact, Timeout));
        var plan = run.Await(admin.PlanAsync(contact, Timeout));
        Assert.True(run.Await(admin.CommitAsync(contact, plan, Timeout)));
        run.Pass(3);

        Assert.Equal((8, 0), (run.Cluster.State.Ring.Serving.PartitionCount, plan.Moves));
        Assert.Equal(keys, run.Nodes.Select(node => node.Engine!.Figures.Keys));
        foreach (var (before, after) in pages.Zip(pages.Skip(1)))
        {
            Assert.Equal(
                pages.SkipWhile(page => page != after).SelectMany(page => page.Keys),
                run.Await(client.ListPageAsync(Workload.Plain, default, before.Next!)).Keys);
        }
        Assert.Empty(run.Await(mirror.CheckAsync()));
    }

    [Fact]
    public void A_drop_finishes_the_other_partitions_and_names_those_without_a_quorum()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 8, Partitions: 8));
        var (admin, client) = (run.Cluster.Admin("dropper"), run.Cluster.Client("deleter", false));
        Key[] keys = [.. Enumerable.Range(0, 40).Select(_ => run.Workload.FreshKey(Workload.Plain))];
        run.Put(keys);
        run.Kill(run.Nodes[1], run.Nodes[3]);

        var failure = Assert.Throws<DynamoQuorumException>(() =>
            run.Await(admin.DropBucketAsync(run.Nodes[0].Address, client, Workload.Plain, Timeout)));

        run.Pass(2);
        Assert.StartsWith("1 of 8 partitions had no quorum (1)", failure.Message);
        var left = keys.Where(key => run.Cluster.PrimariesOf(key.Stored).Any(node =>
            node.Process.IsAlive && node.Engine!.Read(new(key.Stored)).Versions is { IsEmpty: false, IsDeleted: false }));
        Assert.Equal(keys.Where(key => key.Stored.Token.PartitionOf(8) == 1), left);
    }

    [Fact]
    [Trait("Level", "Soak")]
    public void A_key_stays_writable_on_any_two_of_twelve_nodes()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 12));
        run.Kill([.. run.Nodes.Except([run.Nodes[2], run.Nodes[8]])]);
        run.Pass(30);

        run.Put([.. Enumerable.Range(0, 20).Select(_ => run.Workload.FreshKey(Workload.Plain))]);
    }

    [Fact]
    public void A_backup_is_complete_beside_a_change_of_N_that_waits_for_a_node()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5));
        run.Kill(run.Nodes[4]);
        var options = BucketOptions.Default with { Quorum = new(2, 1, 2) };
        run.Await(run.Cluster.Admin("planner").SetBucketAsync(run.Nodes[0].Address, "pairs", options, Timeout));
        run.Pass(3);

        Assert.True(run.Nodes[1].IsChangingN);
        Assert.Null(run.Await(new Backups.BackupOperator(run.Cluster, run.Workload, new Random(1)).TryBackUpAsync(run.Nodes)));
    }

    [Fact]
    [Trait("Level", "Soak")]
    public void The_recovery_point_stalls_if_members_do_not_share_their_proofs() =>
        Assert.NotEmpty(OwnThread.Run(() => Known.LinkScripts.CrashCollectorsInTurn(WireMutation.ProofsNotShared)).Faults);

    [Fact]
    [Trait("Level", "Soak")]
    public void The_recovery_point_follows_while_outages_overlap()
    {
        var run = OwnThread.Run(() =>
            Known.LinkScripts.WatchRecoveryPoint(nodes: 9, samples: 60, (east, history) => new(east, history, new Random(1))));

        Assert.Empty(run.Faults.Concat(run.Known.Values));
    }
}
