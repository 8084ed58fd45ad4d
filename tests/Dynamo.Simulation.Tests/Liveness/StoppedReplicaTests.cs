using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Gossip;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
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
        // The puts must go through the peers, whose relays rely on the notice.
        run.Cluster.World.Network.Cut("c1", run.Nodes[0].Id.Name);

        Assert.Empty(StopCourses.StopAndPut(run, Workload.Plain, isOwed: _ => true, meanwhile: stop =>
        {
            if (!isEarly) run.Cluster.Finish(stop);
            run.Nodes[0].Root.Tell(new DrainRequest(IsOn: false), ActorRefs.NoSender);
        }));
    });

    [Fact]
    public void A_gossiper_that_restarts_during_a_stop_keeps_the_notice() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var node = run.Nodes[0];
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));
        run.Pass(2);

        Tell(node, NodePaths.Gossiper, new ChangeState(_ => throw new StoreException("on purpose") { IsOfDisk = true }));
        run.Pass(5);

        Assert.All(run.Nodes, any => Assert.True(StopNotices.IsGiven(any.FullState, node.Id), $"{any.Id} lacks the notice"));
    });

    [Fact]
    public void A_replica_that_restarts_after_the_handoff_stores_no_write() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Overrides: "dynamo.anti-entropy.interval = 60s\n"));
        var node = run.Nodes[0];
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        Tell(node, NodePaths.NameOf(NodePaths.Replica, node.Id), new StoreDone(null!, null!, default));
        run.Pass(1);
        run.Put(new Key(Workload.Plain, "k"));
        run.Pass(1);

        Assert.Contains("replica-n1 failed and is restarted", Assert.Single(run.Cluster.World.Crashes));
        Assert.Equal([0, 1, 1], run.Nodes.Select(any => any.Engine!.Figures.Keys));
    });

    [Fact]
    public void A_handoff_that_runs_out_of_time_leaves_no_mark_and_says_so() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, HandoffCourses.Options);
        var (node, warnings) = (run.Nodes[0], new List<string>());
        var listener = node.Process.System!.ActorOf(actor => actor.Receive<Warning>((line, _) => warnings.Add($"{line.Message}")));
        node.Process.System!.EventStream.SetLogLevel(LogLevel.WarningLevel);
        node.Process.System.EventStream.Subscribe(listener, typeof(Warning));
        HandoffCourses.Store(run, node, StorageKey.Of("k"));
        run.Nodes[1].Disk.Stall = TimeSpan.FromSeconds(20);

        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        Assert.False(HandoffCourses.IsMarked(run, node));
        Assert.Contains(warnings, line => line.StartsWith("the handoff did not end within 3 s", StringComparison.Ordinal));
    });

    [Fact]
    public void The_directories_of_the_peers_name_a_node_that_has_given_notice() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (node, peer) = (run.Nodes[0], run.Nodes[1]);
        var gossiper = NodePaths.GossiperAt(peer.Process.System!, peer.Address);
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        var directory = run.Await(gossiper.Ask<ClusterDirectory>(new DirectoryRequest(0), peer.RequestTimeout));
        var again = run.Await(gossiper.Ask<DirectoryUnchanged>(new DirectoryRequest(directory.StateHash), peer.RequestTimeout));
        var whole = run.Await(gossiper.Ask<ClusterDirectory>(DirectoryRequest.Whole, peer.RequestTimeout));

        Assert.Equal(node.Id, Assert.Single(directory.Unreachable));
        Assert.Equal(node.Id, Assert.Single(again.Unreachable));
        Assert.Empty(whole.Unreachable);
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

    private static void Tell(SimNode node, string actor, object message) =>
        node.Process.System!.ActorSelection(node.Root.Path / actor).Tell(message, ActorRefs.NoSender);
}
