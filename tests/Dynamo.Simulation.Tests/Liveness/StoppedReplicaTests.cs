using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Node;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

public sealed class StoppedReplicaTests
{
    private static readonly Scenario WithRegisters = Scenario.Usual with { HasRegisters = true };
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 32).Select(i => new Key(Workload.Plain, $"k{i}"))];

    [Theory]
    [InlineData(Workload.Plain)]
    [InlineData(Workload.Registers)]
    public void No_conditional_put_fails_just_after_a_clean_stop(string bucket) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(WithRegisters, new(Nodes: 3));

        Assert.Empty(StopCourses.StopAndPut(run, bucket, isOwed: _ => true));
        Assert.True(StopNotices.IsGiven(run.Nodes[1].FullState, run.Nodes[0].Id));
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
        var (node, log) = (run.Nodes[0], StopLogOf(run.Nodes[0]));
        HandoffCourses.Store(run, node, StorageKey.Of("k"));
        run.Nodes[1].Disk.Stall = TimeSpan.FromSeconds(20);

        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        Assert.False(HandoffCourses.IsMarked(run, node));
        Assert.StartsWith("the handoff did not end within 3 s", Assert.Single(log), StringComparison.Ordinal);
        Assert.Contains("because node n2 did not get all records", log[0], StringComparison.Ordinal);
    });

    [Fact]
    public void A_node_that_stops_beside_a_dead_member_skips_the_handoff_and_serves_to_its_end() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        run.Kill(run.Nodes[2]);
        var log = StopLogOf(run.Nodes[0]);

        var result = run.Await(SimCluster.RunStopSequenceAsync(run.Nodes[0]));
        run.Put(new Key(Workload.Plain, "k"));

        Assert.Equal(HandoffResult.Skipped("node n3 is down"), result);
        Assert.Equal(["the handoff was skipped, because node n3 is down"], log);
        Assert.True(run.Send(new Operation(Verb.Get, new Key(Workload.Plain, "k")))[0].IsOk);
    });

    [Fact]
    public void A_handoff_behind_a_hung_commit_names_the_disk() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        run.Nodes[0].Disk.IsHung = true;
        run.Put(new Key(Workload.Plain, "k"));

        var result = run.Await(SimCluster.RunStopSequenceAsync(run.Nodes[0]));

        Assert.Equal(HandoffResult.TimedOut("this node's disk did not finish its commits"), result);
    });

    [Fact]
    public void A_handoff_beside_a_silent_peer_names_that_peer() => OwnThread.Run(() =>
    {
        const string shortTimeout = "dynamo.request { timeout = 600ms, replica-timeout = 200ms }\n";
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Overrides: shortTimeout));
        run.Put(new Key(Workload.Plain, "k"));
        var stop = SimCluster.RunStopSequenceAsync(run.Nodes[0]);
        run.Pass(0.4);

        run.Nodes[1].Process.Pause();

        Assert.Contains("n2", run.Await(stop).Reason, StringComparison.Ordinal);
    });

    [Fact]
    public void A_handoff_during_which_the_ring_is_doubled_fails_cleanly() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4));
        var (node, admin, timeout) = (run.Nodes[0], run.Cluster.Admin("splitter"), TimeSpan.FromSeconds(5));
        run.Cluster.Finish(admin.SplitAsync(run.Nodes[1].Address, timeout));
        var plan = run.Await(admin.PlanAsync(run.Nodes[1].Address, timeout));
        node.Disk.Stall = TimeSpan.FromSeconds(3);
        _ = node.Engine!.SetMetaAsync("slow", [1]);
        node.Disk.Stall = TimeSpan.Zero;
        var stop = SimCluster.RunStopSequenceAsync(node);
        Assert.True(run.Cluster.World.RunUntil(() => CurrentMode.Of(node.Process.System!).Value.IsHandingOff, timeout));

        _ = admin.CommitAsync(run.Nodes[1].Address, plan, timeout);

        Assert.Equal(HandoffResult.Failed("the ring has changed"), run.Await(stop));
        Assert.False(HandoffCourses.IsMarked(run, node));
        Assert.Empty(run.Cluster.World.Crashes);
    });

    [Fact]
    public void No_conditional_put_is_refused_for_a_put_that_restarted_primaries_lack() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5, Overrides: "dynamo.hints { batch = 1, interval = 60s }\n"));
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[..2]);
        var puts = run.Send(Keys.Select(key => new Operation(Verb.Put, key)));
        run.Start(run.Nodes[..2]);

        var swaps = run.Send(puts.Select(put => new Operation(Verb.PutIfUnchanged, put.Key) { Basis = put, Saw = [put.Number] }));

        Assert.All(swaps, swap => Assert.True(swap.IsOk, $"{swap}"));
    });

    [Fact]
    public void Gets_from_all_replicas_succeed_throughout_a_clean_stop() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4));
        var node = run.Nodes[0];
        run.Put(Keys);
        run.Pass(1);
        run.Workload.Quorums[Workload.Plain] = QuorumRules.Default with { R = 3 };
        run.Cluster.Stop(node, () => { });
        var mode = CurrentMode.Of(node.Process.System!);
        Assert.True(run.Cluster.World.RunUntil(() => mode.Value.IsHandingOff, TimeSpan.FromSeconds(5)));

        var gets = run.Send(Keys.Select(key => new Operation(Verb.Get, key)));

        Assert.All(gets, get => Assert.True(get is { IsOk: true, Shown.Count: 1 }, $"{get}"));
    });

    [Fact]
    public void A_get_misses_its_put_if_a_stopping_node_votes() => Assert.Contains(
        Courses.ByMutation["StoppingNodesVote"].Run(Scenario.Named("usual+StoppingNodesVote")),
        violation => violation.Rule == Rule.ReadsSeeWrites);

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

    [Fact]
    public void Races_have_one_winner_after_an_empty_start_during_a_drain() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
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

    private static List<string> StopLogOf(SimNode node)
    {
        var (system, lines) = (node.Process.System!, new List<string>());
        var listener = system.ActorOf(actor => actor.Receive<LogEvent>((line, _) =>
        {
            if (line.LogSource.StartsWith("stop", StringComparison.Ordinal)) lines.Add($"{line.Message}");
        }));
        system.EventStream.SetLogLevel(LogLevel.InfoLevel);
        system.EventStream.Subscribe(listener, typeof(LogEvent));
        return lines;
    }

    private static void Tell(SimNode node, string actor, object message) =>
        node.Process.System!.ActorSelection(node.Root.Path / actor).Tell(message, ActorRefs.NoSender);
}
