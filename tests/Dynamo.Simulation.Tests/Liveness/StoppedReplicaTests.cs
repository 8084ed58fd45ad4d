using Akka.Actor;
using Dynamo.Actors.Gossip;
using Dynamo.Core.Gossip;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

public sealed class StoppedReplicaTests
{
    private static readonly Scenario WithRegisters = Scenario.Usual with { HasRegisters = true };

    // Below feature level 0.12.0, the mark of the handoff announces the stop.
    [Theory]
    [InlineData(Workload.Plain, false)]
    [InlineData(Workload.Registers, false)]
    [InlineData(Workload.Plain, true)]
    public void No_conditional_put_fails_just_after_a_clean_stop(string bucket, bool holdsLevel) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(WithRegisters, new(Nodes: 3, Overrides: holdsLevel ? SimOptions.Level0110 : ""));

        Assert.Empty(StopCourses.StopAndPut(run, bucket, isOwed: _ => true));
        Assert.Equal(!holdsLevel, StopNotices.IsGiven(run.Nodes[1].FullState, run.Nodes[0].Id));
    });

    [Fact]
    public void No_linearizable_put_fails_after_a_clean_stop_beside_a_dead_member() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(WithRegisters, StopCourses.Options);

        Assert.Empty(StopCourses.StopBesideDeadMember(run, Workload.Registers));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_conditional_put_fails_after_a_stop_whose_drain_an_operator_ends(bool isEarly) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        // The stop notice is for peers, so the puts must go through them.
        run.Cluster.World.Network.Cut("c1", run.Nodes[0].Id.Name);

        Assert.Empty(StopCourses.StopAndPut(run, Workload.Plain, isOwed: _ => true, meanwhile: stop =>
        {
            if (!isEarly) run.Cluster.Finish(stop);
            run.Nodes[0].Root.Tell(new DrainRequest(IsOn: false), ActorRefs.NoSender);
        }));
    });

    [Fact]
    public void A_stop_while_an_old_store_is_set_aside_is_no_failure() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var node = run.Nodes[0];
        run.Put(new Key(Workload.Plain, "k"));
        node.Disk.Stall = TimeSpan.FromSeconds(5);
        node.Root.Tell(new StoreIsOld(node.FullState), ActorRefs.NoSender);

        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        Assert.Equal(0, node.Engine!.SetAside);
        Assert.Null(CoordinatedShutdown.Get(node.Process.System!).ShutdownReason);
        Assert.Empty(run.Cluster.World.Crashes);
    });

    [Fact]
    public void A_node_that_runs_again_withdraws_its_notice() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (node, peer) = (run.Nodes[0], run.Nodes[1]);
        run.Cluster.Stop(node, () => { });
        run.Pass(4);
        Assert.True(StopNotices.IsGiven(peer.FullState, node.Id));

        // This life knows nothing of the notice.
        node.Disk.Wipe();
        run.Start(node);

        Assert.False(StopNotices.IsGiven(peer.FullState, node.Id));
    });

    // Peers relay no put to a node whose incarnation has the mark of a clean stop, so conditional puts had two winners.
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_node_that_starts_empty_after_a_clean_stop_has_a_new_incarnation(int index) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (node, peer) = (run.Nodes[index], run.Nodes[(index + 1) % 3]);
        var stopped = peer.State.Members[node.Id].Incarnation;

        run.Cluster.Stop(node, () =>
        {
            node.Disk.Wipe();
            run.Cluster.Start(node);
        });
        run.Pass(12);

        Assert.True(peer.State.Members[node.Id].Incarnation > stopped, $"{node.Id} still has incarnation {stopped}");
        Assert.Empty(StopCourses.RaceThroughEachNode(run));
    });

    // At feature level 0.11.0 there is no notice, so only the mark of the handoff is left from the former life.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Races_have_one_winner_after_an_empty_start_during_a_drain(bool holdsLevel) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Overrides: holdsLevel ? SimOptions.Level0110 : ""));
        var node = run.Nodes[0];
        run.Cluster.Stop(node, () =>
        {
            node.Disk.Wipe();
            run.Cluster.Start(node);
            node.Root.Tell(new DrainRequest(IsOn: true), ActorRefs.NoSender);
        });
        run.Pass(20);

        node.Root.Tell(new DrainRequest(IsOn: false), ActorRefs.NoSender);
        run.Pass(3);

        Assert.Empty(StopCourses.RaceThroughEachNode(run));
    });
}
