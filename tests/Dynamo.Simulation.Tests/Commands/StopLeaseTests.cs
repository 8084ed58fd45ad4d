using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Commands;

public sealed class StopLeaseTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Exactly_one_of_simultaneous_callers_wins_and_the_losers_hold_nothing(int seed)
    {
        using var stage = new Stage(seed);
        var callers = stage.Nodes.Select(n => stage.Cluster.Admin($"for-{n.Id}").TakeStopLeaseAsync(n.Address, n.Id, Lease, Timeout));
        var winner = Assert.Single(stage.Run(Task.WhenAll(callers)).Zip(stage.Nodes), call => call.First.IsLeased).Second;

        Assert.Empty(stage.Ask(winner));
        stage.Restart(winner);
        Assert.True(stage.Take(stage.Nodes.First(node => node != winner)).IsLeased);
    }

    [Fact]
    public void A_lease_survives_a_crash_of_those_who_granted_it_and_then_expires()
    {
        using var stage = new Stage();
        var (holder, rival) = (stage.Nodes[0], stage.Nodes[1]);
        Assert.True(stage.Take(holder).IsLeased);
        stage.Cluster.Kill(holder, losesTail: false);
        stage.Restart([.. stage.Nodes.Skip(1)]);

        Assert.Contains(stage.Ask(rival), line => line.StartsWith("n1 holds the stop lease", StringComparison.Ordinal));
        stage.Cluster.World.RunFor(Lease);
        Assert.Equal(["n1 is down"], stage.Ask(rival));
    }

    [Fact]
    public void A_question_reserves_nothing_and_a_holder_may_ask_again()
    {
        using var stage = new Stage();
        Assert.Empty(stage.Ask(stage.Nodes[0]));
        Assert.True(stage.Take(stage.Nodes[1]).IsLeased);
        Assert.True(stage.Take(stage.Nodes[1]).IsLeased);
        Assert.NotEmpty(stage.Ask(stage.Nodes[0]));
    }

    [Fact]
    public void The_lease_of_a_node_that_was_down_ends_with_its_start()
    {
        using var stage = new Stage();
        stage.Cluster.Kill(stage.Nodes[0], losesTail: false);
        Assert.True(stage.Take(stage.Nodes[0]).IsLeased);
        stage.Restart(stage.Nodes[0]);
        Assert.True(stage.Take(stage.Nodes[1]).IsLeased);
    }

    [Fact]
    public void A_leaver_may_stop_once_a_peer_knows_that_it_has_handed_off()
    {
        using var stage = new Stage();
        var (admin, contact, leaver) = (stage.Admin, stage.Nodes[0].Address, stage.Nodes[3]);
        stage.Cluster.Finish(admin.LeaveAsync(contact, leaver.Id, Timeout));
        Assert.True(stage.Run(admin.CommitAsync(contact, stage.Run(admin.PlanAsync(contact, Timeout)), Timeout)));
        Assert.True(stage.Cluster.World.RunUntil(() => leaver.State.Ring is { Epoch: 2, IsSettled: true }, Lease));
        Assert.Equal(["n4 is still handing off"], stage.Ask(leaver));

        Assert.True(stage.Cluster.World.RunUntil(() => leaver.State.IsGone(leaver.Id), Lease));
        Assert.Contains(Enumerable.Range(0, 1000), _ => stage.Ask(leaver).Count == 0);
        stage.Cluster.Kill(leaver, losesTail: false);
        stage.Cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(MemberStatus.Left, stage.Nodes[0].State.Members[leaver.Id].Status);
    }

    private sealed class Stage : IDisposable
    {
        private static readonly TimeSpan Startup = TimeSpan.FromSeconds(8);

        public Stage(int seed = 1, string overrides = "")
        {
            Cluster = new SimCluster(new SimWorld(seed, keepLog: false), new SimOptions(Nodes: 4) { LastOverrides = overrides });
            Admin = Cluster.Admin("operator");
            Cluster.World.RunFor(Startup);
        }

        public SimCluster Cluster { get; }

        public DynamoAdmin Admin { get; }

        public IReadOnlyList<SimNode> Nodes => Cluster.Nodes;

        public T Run<T>(Task<T> call) => Cluster.Run(call, Lease);

        public IReadOnlyList<string> Ask(SimNode node) => Run(Admin.StopObstaclesAsync(node.Address, node.Id, Timeout));

        public StopPermission Take(SimNode node) => Run(Admin.TakeStopLeaseAsync(Nodes[^1].Address, node.Id, Lease, Timeout));

        public void Restart(params SimNode[] nodes)
        {
            foreach (var node in nodes.Where(node => node.Process.IsAlive)) Cluster.Kill(node, losesTail: false);
            Cluster.World.RunFor(TimeSpan.FromSeconds(1));
            foreach (var node in nodes) Cluster.Start(node);
            Cluster.World.RunFor(Startup);
        }

        public void Dispose() => Cluster.Dispose();
    }
}
