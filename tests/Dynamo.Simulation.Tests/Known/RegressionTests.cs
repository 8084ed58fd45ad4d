using Akka.Actor;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Simulation.Tests.World;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Store;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>
/// Courses of events in which seeds once found a defect. Each asserts that it has reached its case. Defects of a pure
/// rule have their cases in Dynamo.Core.Tests instead.
/// </summary>
public sealed class RegressionTests
{
    private static readonly TimeSpan Limit = FeedStage.Limit;
    private static readonly TimeSpan Timeout = FeedStage.Timeout;

    [Fact]
    public void A_node_does_not_leave_on_the_word_of_a_plan_that_loses() => Run(nodes: 5, spares: 1, s =>
    {
        SimNode[] leaving = [s.Nodes[0], s.Nodes[1]];
        s.Cluster.Isolate(leaving[0]);
        foreach (var node in leaving)
        {
            s.Cluster.Finish(s.Admin.StageAsync(node.Address, node.Id, ChangeKind.Leave, null, Timeout));
            var plan = s.Cluster.Run(s.Admin.PlanAsync(node.Address, Timeout), Limit);
            s.Cluster.Finish(s.Admin.SubmitAsync(node.Address, plan, Timeout));
        }
        s.Wait(10);
        AssertReached(leaving.All(node => node.State.Ring is { Epoch: 2 } ring && !ring.To.Nodes.Contains(node.Id)));

        s.Cluster.World.Network.Heal();
        s.Await(() => leaving.Any(node => node.IsGone));
        s.Wait(10);

        Assert.Contains(Assert.Single(leaving, node => !node.IsGone).Id, s.Cluster.State.Ring.Serving.Nodes);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_gives_up_a_plan_that_was_lost_with_its_only_node(bool restartsEmpty) =>
        Run(nodes: 4, spares: 0, s =>
    {
        var (lost, other) = (s.Nodes[0], s.Nodes[1]);
        var client = s.Cluster.Client(
            "app", resendsPuts: false, change: options => options with { Contacts = [lost.Address] });
        s.Cluster.Isolate(lost);
        s.Cluster.Finish(s.Admin.StageAsync(lost.Address, other.Id, ChangeKind.Leave, null, Timeout));
        var plan = s.Cluster.Run(s.Admin.PlanAsync(lost.Address, Timeout), Limit);
        s.Cluster.Finish(s.Admin.SubmitAsync(lost.Address, plan, Timeout));
        s.Wait(10);
        AssertReached(Directory().Ring.Epoch == 2);

        if (restartsEmpty) s.Wipe(lost);
        else s.Cluster.Kill(lost, losesTail: false);
        s.Cluster.World.Network.Heal();
        s.Wait(10);
        s.SetFeed(seconds: 60);
        s.Wait(30);
        AssertReached(other.State.Ring.Epoch == 1);

        Assert.Equal(1, Directory().Ring.Epoch);
        s.Cluster.Finish(client.WatchAsync(new(FeedStage.Bucket) { UntilCaughtUp = true }).CountAsync().AsTask());

        ClusterState Directory() => s.Cluster.Run(client.FirstSiteAsync(default).AsTask(), Limit).State;
    });

    [Fact]
    public void A_change_of_options_names_a_removed_node_whose_writes_still_count() => Run(nodes: 5, spares: 0, s =>
    {
        var (contact, removed) = (s.Nodes[0], s.Nodes[4]);
        s.Cluster.Isolate(removed);
        s.Cluster.World.StallsRepair = true;
        s.Cluster.Finish(s.Admin.StageAsync(contact.Address, removed.Id, ChangeKind.ForceRemove, null, Timeout));
        var plan = s.Cluster.Run(s.Admin.PlanAsync(contact.Address, Timeout), Limit);
        s.Cluster.Finish(s.Admin.SubmitAsync(contact.Address, plan, Timeout));

        Assert.Equal([removed.Id], Unreached(ttlMs: 1000));
        AssertReached(!contact.State.Ring.IsSettled);
        s.Cluster.World.StallsRepair = false;
        s.Await(() => contact.State.Ring.IsSettled);
        Assert.Empty(Unreached(ttlMs: 2000));

        IReadOnlyList<NodeId> Unreached(long ttlMs) => s.Cluster.Run(
            s.Admin.ChangeBucketAsync(contact.Address, "b", options => options with { TtlMs = ttlMs }, Timeout), Limit).Unreached;
    });

    [Fact]
    public void A_write_survives_a_lost_disk_right_after_the_ring_has_shrunk_below_N() => OwnThread.Run(() =>
    {
        const string overrides = "dynamo { hints.max = 0, anti-entropy.interval = 60s, transfers.drop-delay = 10m }\n";
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Overrides: overrides));
        var (behind, leaving, holder) = (run.Nodes[0], run.Nodes[1], run.Nodes[2]);
        var key = new Key(Workload.Plain, "k");
        run.Kill(behind);
        run.Put(key);
        // The coordinator gives up on the third copy.
        run.Pass(6);
        run.Start(behind);
        AssertReached(behind.Engine!.Digest(new(key.Stored)) == 0);

        run.Commit(holder, ChangeKind.Leave, leaving);
        run.Pass(8);
        AssertReached(holder.State.Ring.IsSettled && !leaving.IsGone);
        run.Kill(holder);
        holder.Disk.Wipe();
        run.Start(holder);

        Assert.Equal([1], run.Send(new Operation(Verb.Get, key))[0].Shown);
    });

    [Fact]
    public void The_history_has_the_ring_change_that_a_larger_N_starts() => OwnThread.Run(() =>
    {
        var (world, wide) = (new SimWorld(1), BucketOptions.Default with { Quorum = new(4, 2, 2) });
        using var cluster = new SimCluster(world, new SimOptions(Overrides: "dynamo.transfers.drop-delay = 1s\n")
        {
            Shape = new(Nodes: 6, Spares: 0, Partitions: 16, BucketOptions.Default, MaxWeight: 2),
        });
        world.RunFor(TimeSpan.FromSeconds(10));
        var (history, epoch) = (new History(cluster.Shape.Buckets, () => world.Now.TotalSeconds), cluster.State.Ring.Epoch);
        world.Arrived += new RingWatcher(cluster, history).Saw;

        cluster.Finish(cluster.Admin("admin").SetBucketAsync(cluster.Nodes[0].Address, "wide", wide, Timeout));
        world.RunFor(TimeSpan.FromSeconds(25));

        AssertReached(cluster.State.Ring.Epoch > epoch);
        Assert.Contains(history.Periods, period => period.Name == History.RingChange && double.IsFinite(period.End));
    });

    [Fact]
    public void A_node_that_restarted_on_a_failing_disk_blocks_no_join() => Run(nodes: 3, spares: 1, s =>
    {
        var (failing, spare) = (s.Nodes[2], s.Cluster.Nodes[3]);
        s.Put(FeedStage.Keys(40));
        s.Cluster.Kill(failing, losesTail: false);
        var batch = new RowBatch();
        batch.Delete(Table.Trees, RowKeys.TreeCheckpoint);
        ((IBackend)failing.Disk).Write(batch, sync: true);
        s.Cluster.Start(failing);
        failing.Disk.IsFull = true;
        s.Await(() => failing.Engine!.Failure is not null);
        AssertReached(failing.Engine!.LoadTrees() is null);

        s.ChangeRing((null, spare));

        Assert.NotEqual(0, spare.Engine!.Figures.Keys);
    });

    [Fact]
    public void A_proof_that_comes_before_the_first_view_crashes_no_actor() => Run(nodes: 4, spares: 0, s =>
    {
        s.Cluster.Kill(s.Nodes[3], losesTail: false);
        s.Wait(5);
        s.Put(FeedStage.Keys(20));
        var holder = s.Nodes.First(node => node.Engine!.Figures.Hints > 0);
        s.Cluster.Kill(holder, losesTail: false);
        s.Cluster.Start(holder);
        s.Await(() => !LinkActor().IsNobody());

        // The gossiper was created in the same turn, and has not run yet.
        var report = s.Cluster.Run(LinkActor().Ask<object>(new ProofQuery(0, null), Timeout), Limit);
        s.Wait(2);

        AssertReached(report is AdminRefused refused && refused.Reason.Contains("is starting", StringComparison.Ordinal));
        Assert.Empty(s.Cluster.World.Crashes);

        IActorRef LinkActor() => ((IInternalActorRef)holder.Root).GetChild([NodePaths.Links]);
    });

    [Fact]
    public void A_copy_that_was_refilled_from_another_copy_sends_no_deleted_keys() => TwoSites.Run(s =>
    {
        s.East.Fill(10);
        s.Link();
        SimNode[] west = [.. s.West.Cluster.Members];
        var copies = Array.ConvertAll(west, node => node.Disk.Copy());
        for (var i = 0; i < 10; i++) s.Finish(s.East.Client.RemoveAsync($"k{i}"));
        Assert.True(s.World.RunUntil(() => s.East.Records + s.West.Records == 0, TwoSites.Limit));

        foreach (var node in west) s.West.Cluster.Kill(node, losesTail: false);
        foreach (var restore in copies) restore();
        // These two cannot end their refills before the first node has given up its own.
        s.World.Network.Cut(west[1].Id.Name, west[2].Id.Name);
        foreach (var node in west) s.West.Cluster.Start(node);
        s.West.Cluster.InitSoon(fromCopies: true);
        AssertReached(s.World.RunUntil(() => west[0].Engine!.Gaps.IsEmpty, TwoSites.Limit) && !west[1].Engine!.Gaps.IsEmpty);
        s.World.Network.Heal();
        s.Wait(30);

        AssertReached(west.All(node => node.Engine is { Gaps.IsEmpty: true, Figures.Keys: 10 }));
        Assert.Equal(0, s.East.Records);
    });

    [Fact]
    public void A_late_handshake_of_a_former_process_does_not_lock_out_its_successor() => Run(nodes: 2, spares: 0, s =>
    {
        var (node, world) = (s.Nodes[0], s.Cluster.World);
        Restart();
        var frames = node.Process.FramesSent;
        s.Await(() => node.Process.FramesSent > frames);
        // The machine sends the handshake again after 200 ms, in vain, and after 600 ms.
        s.Cluster.Isolate(node);
        s.Wait(0.25);
        Restart();
        world.Network.Heal();
        var isHeard = false;
        world.Arrived += (at, message) => isHeard |= at == s.Nodes[1].Process && message is not DirectoryRequest;
        AssertReached(world.RunUntil(() => isHeard, TimeSpan.FromMilliseconds(340)));

        s.Wait(15);

        Assert.All(s.Nodes, member => Assert.Empty(Unreachable(s, member)));

        void Restart()
        {
            s.Cluster.Kill(node, losesTail: false);
            s.Cluster.Start(node);
        }
    });

    [Fact]
    public void A_node_that_was_paused_and_then_believed_all_others_down_reconnects() => Run(nodes: 3, spares: 0, s =>
    {
        var node = s.Nodes[0];
        s.Cluster.Isolate(node);
        node.Process.Pause();
        s.Wait(6);
        node.Process.Resume();
        s.Wait(45);
        AssertReached(Unreachable(s, node).Length == 2);

        s.Cluster.World.Network.Heal();
        s.Wait(15);

        Assert.All(s.Nodes, member => Assert.Empty(Unreachable(s, member)));
    });

    [Fact]
    public void A_listing_waits_for_pages_that_outlast_the_replica_timeout() => Run(nodes: 3, spares: 0, s =>
    {
        s.Put(FeedStage.Keys(100));
        var (delay, asked) = (TimeSpan.FromMilliseconds(270), 0);
        s.Cluster.World.Network.Faults = new(delay, delay);
        s.Cluster.World.Arrived += (_, message) => asked += message is KeysRequest ? 1 : 0;

        var page = s.Cluster.Run(s.Client.ListPageAsync(FeedStage.Bucket, default, "", 1), Limit);

        AssertReached(asked > 2);
        Assert.NotEmpty(page.Keys);
    });

    [Fact]
    public void A_new_consumer_learns_that_a_cut_off_node_has_turned_the_feed_off() => FeedStage.Run(s =>
    {
        var cutOff = s.Nodes[2];
        s.Cluster.Isolate(cutOff);
        s.Wait(20);
        s.Cluster.Finish(s.Admin.SetFeedAsync(cutOff.Address, FeedStage.Bucket, null, Timeout));
        s.Wait(5);
        AssertReached(s.Nodes.All(node => node.Engine!.Feeds.All.ContainsKey(FeedStage.Bucket) == (node != cutOff)));
        var fresh = s.Cluster.Client("fresh", resendsPuts: false, change: options => options with { Contacts = [s.Contact] });

        var pages = fresh.WatchAsync(new(FeedStage.Bucket) { UntilCaughtUp = true }).CountAsync().AsTask();

        Assert.Equal(FailureCodes.NoFeed, Assert.ThrowsAny<DynamoException>(() => s.Cluster.Finish(pages)).Code);
    });

    private static void Run(int nodes, int spares, Action<FeedStage> test) => FeedStage.Run(test, nodes, spares, retention: 0);

    private static void AssertReached(bool isReached) => Assert.True(isReached, "the script no longer reaches its case");

    private static NodeId[] Unreachable(FeedStage s, SimNode node) =>
        [.. s.Cluster.Run(s.Admin.StatusAsync(node.Address, Timeout), Limit).Unreachable];
}
