using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Simulation.Tests.Known;
using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Members;

/// <summary>No change of members hides data.</summary>
public sealed class MemberChangeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public void While_one_node_grows_to_three_a_get_finds_its_key_or_fails() => Run(MemberScripts.OneNode, run =>
    {
        var keys = MemberScripts.BeginGrowth(run).Workload.History.Keys.Take(24).ToArray();
        var client = run.Cluster.Client("app", resendsPuts: false);
        run.Cluster.World.StallsRepair = false;
        var outcomes = new HashSet<string>();
        while (!run.Cluster.State.Ring.IsSettled)
        {
            var gets = run.Await(Task.WhenAll(keys.Select(key => client.TryGetAsync(key.ForClient, new(PR: 2)))));
            outcomes.UnionWith(gets.Select(get => get.IsDone ? $"found: {get.Value.IsFound}" : get.Error!.GetType().Name));
            run.Pass(0.5);
        }

        Assert.Equal([nameof(DynamoUnavailableException), "found: True"], outcomes.Order(StringComparer.Ordinal));
    });

    [Fact]
    public void The_only_holder_of_moving_partitions_may_not_stop_and_its_removal_is_a_loss() =>
        Run(MemberScripts.OneNode, run =>
        {
            MemberScripts.BeginGrowth(run);
            var (first, contact) = (run.Nodes[0], run.Nodes[1]);
            var admin = run.Cluster.Admin("admin");
            Assert.NotEmpty(run.Await(admin.StopObstaclesAsync(contact.Address, first.Id, Timeout)));

            run.Kill(first);
            run.Commit(contact, ChangeKind.ForceRemove, first);
            (first.IsGone, run.Cluster.World.StallsRepair) = (true, false);
            run.Pass(20);

            Assert.True(run.Cluster.State.Ring.IsSettled);
            Assert.Contains(run.Cluster.Members, node => node.Engine!.GetMeta("losses") is { Length: > 0 });
        });

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void The_plan_that_replaces_W_dead_nodes_names_the_buckets_and_its_commit_records_the_loss(int dead, bool isLoss) =>
        Run(new(Nodes: 3, Spares: 2), run =>
        {
            var admin = run.Cluster.Admin("admin");
            run.Start(run.Nodes[3..]);
            run.Kill(run.Nodes[1..(1 + dead)]);

            var plan = RemovalCourses.Replace(run, admin, run.Nodes[1..(1 + dead)]);

            Assert.Equal(isLoss, plan.MayLoseWrites.Contains(Workload.Plain));
            Assert.Equal(isLoss, plan.WhyNotCommit(plan.Id, acceptsShortfall: true) is not null);
            Assert.Null(plan.WhyNotCommit(plan.Id, acceptsShortfall: true, acceptsLoss: true));
            var status = run.Await(admin.StatusAsync(run.Nodes[0].Address, Timeout));
            Assert.Equal(isLoss, status.Warnings.Contains(PossibleLoss.Warning));
        });

    private static void Run(SimOptions options, Action<ScriptedRun> test) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, options);
        test(run);
        return 0;
    });
}
