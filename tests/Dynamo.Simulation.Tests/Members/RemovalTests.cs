using Akka.Actor;
using Dynamo.Actors.Node;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Members;

/// <summary>
/// Nodes that are removed while they are away, and a bucket whose N goes up and down, step by step: random runs rarely get there.
/// </summary>
public sealed class RemovalTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_node_that_was_cut_off_when_removed_brings_nothing_deleted_back(int seed)
    {
        var world = new SimWorld(seed, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 5));
        var (inside, outside) = (cluster.Client("c1", resendsPuts: false), cluster.Client("c2", resendsPuts: false));
        world.RunFor(TimeSpan.FromSeconds(5));
        var key = StorageKey.Of("key");
        var ring = cluster.State.Ring.Serving;
        var walk = ring.Walk(ring.PartitionOf(key.Token));
        var lost = cluster.Nodes.Single(n => n.Id == walk[0]);
        SimNode[] others = [.. cluster.Nodes.Where(n => n != lost)];
        cluster.Run(outside.PutAsync("key", "one"u8.ToArray(), DynamoContext.None), Limit);

        foreach (var node in others)
        {
            world.Network.Cut(lost.Id.Name, node.Id.Name);
            world.Network.Cut("c1", node.Id.Name);
        }
        world.RunFor(TimeSpan.FromSeconds(10));
        Commit(cluster, others[0], (lost, ChangeKind.ForceRemove));
        Assert.True(world.RunUntil(() => others.All(n => IsSettled(n, 2)), Limit));
        var got = cluster.Run(outside.GetAsync("key"), Limit);
        cluster.Run(outside.DeleteAsync("key", got.Context), Limit);
        Assert.True(world.RunUntil(() => others.All(n => n.Engine!.Read(new RecordKey(key)).Versions.IsEmpty), Limit));

        // The client that was cut off with the node keeps asking it, until it is told.
        world.Network.Heal();
        for (var i = 0; i < 20; i++)
        {
            _ = inside.GetAsync("key", new RequestSettings(R: 1)).ContinueWith(t => t.Exception, TaskScheduler.Default);
            world.RunFor(TimeSpan.FromMilliseconds(50));
        }
        world.RunFor(TimeSpan.FromSeconds(30));
        Assert.All(others, n => Assert.True(n.Engine!.Read(new RecordKey(key)).Versions.IsEmpty, $"{n.Id} has it again"));
    }

    /// <summary>Each sees that the other serves, and neither knows that both were removed.</summary>
    [Fact]
    [Trait("Level", "Soak")]
    public void Two_removed_nodes_that_start_together_lose_no_acknowledged_write() =>
        LoseNothing((cluster, node) => cluster.Kill(node, losesTail: false), (cluster, node) => cluster.Start(node));

    /// <summary>As the one above; they have a view of the cluster, and it is old.</summary>
    [Fact]
    [Trait("Level", "Soak")]
    public void Two_nodes_that_stood_still_while_they_were_removed_lose_no_acknowledged_write() =>
        LoseNothing((_, node) => node.Process.Pause(), (_, node) => node.Process.Resume());

    /// <summary>Each of them may have been removed, as far as it knows, and so asks the others.</summary>
    /// <param name="isOneDown">One does not answer at all.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Level", "Soak")]
    public void A_cluster_that_stood_still_as_a_whole_serves_again_soon(bool isOneDown)
    {
        OwnThread.ForEachSeed(Enumerable.Range(1, 10), seed =>
        {
            var world = new SimWorld(seed, keepLog: false);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 5));
            var client = cluster.Client("c1", resendsPuts: false);
            world.RunFor(TimeSpan.FromSeconds(25));
            if (isOneDown) cluster.Kill(cluster.Nodes[seed % 5], losesTail: false);
            world.RunFor(TimeSpan.FromSeconds(25));
            SimNode[] running = [.. cluster.Nodes.Where(n => n.Process.IsAlive)];
            foreach (var node in running) node.Process.Pause();
            world.RunFor(TimeSpan.FromMinutes(1));
            foreach (var node in running) node.Process.Resume();
            var resumed = world.Now;
            cluster.Run(client.PutAsync("key", "x"u8.ToArray(), DynamoContext.None, new RequestSettings(Timeout: Limit)), Limit);
            output.WriteLine($"seed {seed}: a put is answered after {(world.Now - resumed).TotalSeconds:0.0} s");
            Assert.InRange(world.Now - resumed, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        });
    }

    /// <summary>They hear each other all the time.</summary>
    [Fact]
    [Trait("Level", "Soak")]
    public void Two_nodes_that_were_cut_off_together_and_removed_end_soon_after_the_cut_has_healed()
    {
        OwnThread.ForEachSeed(Enumerable.Range(1, 10), seed =>
        {
            var world = new SimWorld(seed, keepLog: false);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 5));
            world.RunFor(TimeSpan.FromSeconds(25));
            var (removed, others) = Split(cluster, seed);
            foreach (var lost in removed)
                foreach (var node in others) world.Network.Cut(lost.Id.Name, node.Id.Name);
            RemoveAfterAWhile(cluster, removed, others);
            world.Network.Heal();
            var healed = world.Now;
            Assert.True(world.RunUntil(() => removed.All(n => CoordinatedShutdown.Get(n.Process.System!).ShutdownReason is NodeGone), Limit));
            output.WriteLine($"seed {seed}: gone after {(world.Now - healed).TotalSeconds:0.0} s");
            Assert.InRange(world.Now - healed, TimeSpan.Zero, TimeSpan.FromSeconds(20));
        });
    }

    // The node commits a plan and is cut off before anyone hears of it; the others remove it, all know of that, and carry it out. Then it comes back.
    [Fact]
    [Trait("Level", "Soak")]
    public void A_removed_nodes_plan_does_not_undo_one_that_was_carried_out()
    {
        var hadGreater = 0;
        OwnThread.ForEachSeed(Enumerable.Range(1, 40), seed =>
        {
            var world = new SimWorld(seed, keepLog: false);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 5, Spares: 1));
            var (spare, lost) = (cluster.Nodes[5], cluster.Nodes[seed % 5]);
            world.RunFor(TimeSpan.FromSeconds(5));
            cluster.Start(spare);
            Assert.True(world.RunUntil(() => lost.State.Members.ContainsKey(spare.Id), Limit));
            SimNode[] others = [.. cluster.Nodes.Where(n => n != lost && n != spare)];
            foreach (var node in others.Append(spare)) world.Network.Cut(lost.Id.Name, node.Id.Name);
            var own = Commit(cluster, lost, (spare, ChangeKind.Join));
            world.RunFor(TimeSpan.FromSeconds(10));
            var theirs = Commit(cluster, others[0], (lost, ChangeKind.ForceRemove));
            Assert.True(world.RunUntil(() => others.All(n => IsSettled(n, 2)), Limit));
            if (own.Plan.Id > theirs.Plan.Id) hadGreater++;

            world.Network.Heal();
            for (var i = 0; i < 100; i++)
            {
                world.RunFor(TimeSpan.FromMilliseconds(100));
                Assert.All(others, n => Assert.True(n.State.Ring.PlanId == theirs.Plan.Id, $"seed {seed}: {n.Id} follows the plan of {lost.Id}"));
            }
        });
        output.WriteLine($"of 40 plans of removed nodes {hadGreater} had the greater id");
        Assert.NotEqual(0, hadGreater);
    }

    [Fact]
    public void Hints_for_a_founder_that_never_came_go_to_the_others_once_it_is_removed()
    {
        var world = new SimWorld(3, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 5) { HasLateFounder = true });
        var absent = cluster.Nodes[4];
        SimNode[] others = [.. cluster.Nodes.Where(n => n != absent)];
        var client = cluster.Client("c1", resendsPuts: false);
        Assert.True(world.RunUntil(() => others.All(n => !n.State.Ring.Serving.IsNone), Limit));
        world.RunFor(TimeSpan.FromSeconds(5));
        for (var i = 0; i < 20; i++) cluster.Run(client.PutAsync($"key-{i}", "one"u8.ToArray(), DynamoContext.None), Limit);
        Assert.NotEqual(0, others.Sum(n => n.Engine!.Figures.Hints));
        Commit(cluster, others[0], (absent, ChangeKind.ForceRemove));
        Assert.True(world.RunUntil(() => others.All(n => IsSettled(n, 2) && n.Engine!.Figures.Hints == 0), Limit));
    }

    [Fact]
    public void After_N_was_raised_and_lowered_again_a_node_can_join()
    {
        var world = new SimWorld(5, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 5, Spares: 1));
        var (contact, spare) = (cluster.Nodes[0], cluster.Nodes[5]);
        var admin = cluster.Admin("clerk");
        world.RunFor(TimeSpan.FromSeconds(5));
        SetN(4);
        Commit(cluster, contact);
        Assert.True(world.RunUntil(() => IsSettled(contact, 2), Limit));
        SetN(3);
        cluster.Start(spare);
        Assert.True(world.RunUntil(() => contact.State.Members.ContainsKey(spare.Id), Limit));
        Commit(cluster, contact, (spare, ChangeKind.Join));
        Assert.True(world.RunUntil(() => IsSettled(contact, 3), Limit));

        void SetN(int n)
        {
            cluster.Run(admin.SetBucketAsync(contact.Address, "wide", BucketOptions.Default with { Quorum = new QuorumRules(n, 2, 2) }, RequestTimeout), Limit);
            world.RunFor(TimeSpan.FromSeconds(5));
        }
    }

    // Two nodes are away while they are removed. Then they are back, and a client reaches only them.
    private static void LoseNothing(Action<SimCluster, SimNode> goAway, Action<SimCluster, SimNode> comeBack)
    {
        OwnThread.ForEachSeed(Enumerable.Range(1, 10), seed =>
        {
            var world = new SimWorld(seed, keepLog: false);
            using var cluster = new SimCluster(world, new SimOptions(Nodes: 5));
            world.RunFor(TimeSpan.FromSeconds(25));
            var (removed, others) = Split(cluster, seed);
            foreach (var node in removed) goAway(cluster, node);
            RemoveAfterAWhile(cluster, removed, others);

            var client = cluster.Client("c1", resendsPuts: false);
            foreach (var node in others) world.Network.Cut("c1", node.Id.Name);
            var puts = new List<Task<PutResult>>();
            for (var i = 0; i < 200; i++)
            {
                // The first puts wait for the nodes.
                if (i == 20)
                    foreach (var node in removed) comeBack(cluster, node);
                puts.Add(client.PutAsync($"key-{i}", "x"u8.ToArray(), DynamoContext.None, new RequestSettings(Timeout: TimeSpan.FromSeconds(5))));
                world.RunFor(TimeSpan.FromMilliseconds(100));
            }
            Assert.True(world.RunUntil(() => puts.TrueForAll(put => put.IsCompleted), Limit));
            var lost = Enumerable.Range(0, puts.Count).Where(i => puts[i].IsCompletedSuccessfully && others.All(n => n.Engine!.Read(new RecordKey(StorageKey.Of($"key-{i}"))).Versions.IsEmpty));
            Assert.True(!lost.Any(), $"seed {seed}: puts {string.Join(' ', lost)} were acknowledged and are lost");
            Assert.All(removed, node => Assert.Equal(typeof(NodeGone), CoordinatedShutdown.Get(node.Process.System!).ShutdownReason?.GetType()));
        });
    }

    private static (SimNode[] Removed, SimNode[] Others) Split(SimCluster cluster, int seed)
    {
        SimNode[] removed = [cluster.Nodes[seed % 5], cluster.Nodes[(seed + 1) % 5]];
        return (removed, [.. cluster.Nodes.Except(removed)]);
    }

    private static void RemoveAfterAWhile(SimCluster cluster, SimNode[] removed, SimNode[] others)
    {
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Commit(cluster, others[0], [.. removed.Select(node => (node, ChangeKind.ForceRemove))]);
        Assert.True(cluster.World.RunUntil(() => others.All(n => IsSettled(n, 2)), Limit));
    }

    private static bool IsSettled(SimNode node, long epoch) => node.State.Ring is { IsSettled: true } ring && ring.Epoch == epoch;

    private static PlanReport Commit(SimCluster cluster, SimNode contact, params (SimNode Node, ChangeKind Kind)[] changes)
    {
        var admin = cluster.Admin($"operator{cluster.World.Events}");
        foreach (var (node, kind) in changes) cluster.Run(admin.StageAsync(contact.Address, node.Id, kind, null, RequestTimeout), Limit);
        var plan = cluster.Run(admin.PlanAsync(contact.Address, RequestTimeout), Limit);
        var submitted = admin.SubmitAsync(contact.Address, plan, RequestTimeout);
        Assert.True(cluster.World.RunUntil(() => submitted.IsCompleted, Limit));
        Assert.True(submitted.IsCompletedSuccessfully, submitted.Exception?.ToString());
        return plan;
    }
}
