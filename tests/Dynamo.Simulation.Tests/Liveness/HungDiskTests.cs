using Dynamo.Client;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Linearizable;
using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>One disk hangs for longer than any timeout, while its node goes on gossiping.</summary>
public sealed class HungDiskTests
{
    private static readonly RequestSettings Patient = new(Timeout: TimeSpan.FromSeconds(30));
    private static readonly SimOptions LongGrace = new(Nodes: 3, Partitions: 4) { Grace = TimeSpan.FromMinutes(1) };
    private static readonly SimOptions EvenShares = new(Nodes: 3, Partitions: 64) { Grace = LongGrace.Grace };

    [Fact]
    public void A_node_refills_beside_a_disk_that_hangs_in_the_sync_of_a_step() => Run(stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        HangInNextAnnouncedCommit(stage, primaries[0]);
        stage.Claim("ann", "1");

        stage.Cluster.Kill(primaries[1], losesTail: false);
        primaries[1].Disk.Wipe();
        stage.Cluster.Start(primaries[1]);
        stage.Pass(12);

        Assert.True(primaries[1].Engine!.Gaps.IsEmpty);
        Assert.Equal("1", stage.TextOf("ann"));
        stage.Claim("bo", "2");
    });

    [Fact]
    public void A_hung_commit_holds_up_no_comparison_of_another_partition() => Run(options: LongGrace, test: stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        HangInNextAnnouncedCommit(stage, primaries[0]);
        _ = stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("1"), Patient);
        stage.Pass(1);
        var ring = primaries[0].FullState.Ring.Serving;

        stage.Cluster.Kill(primaries[1], losesTail: false);
        primaries[1].Disk.Wipe();
        stage.Cluster.Start(primaries[1]);
        stage.Pass(25);

        Assert.Single(Enumerable.Range(0, ring.PartitionCount).Select(ring.Tokens),
            range => primaries[1].Engine!.Gaps.Overlaps(range.First, range.Last));
    });

    // Overdue requests are swept only now and then, so some of these commits end between the deadline and the sweep.
    [Fact]
    public void An_acknowledgement_after_the_deadline_completes_no_quorum() => Run(stage =>
    {
        const int Puts = 20;
        var timeout = TimeSpan.FromMilliseconds(100);
        var replies = new List<ClientReply>();
        stage.Await(stage.Client.PutAsync("warm", Bytes("1"), DynamoContext.None));
        stage.Cluster.World.Arrived += (_, message) => replies.AddRange((message as ClientReplies)?.Replies ?? []);

        for (var put = 1; put <= Puts; put++)
        {
            foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = timeout + TimeSpan.FromMilliseconds(put);
            _ = stage.Client.TryPutAsync($"late{put}", Bytes("1"), DynamoContext.None, new(Timeout: timeout));
            stage.Pass(1.007);
        }

        Assert.Empty(replies.OfType<PutReply>());
        Assert.Equal(Puts, replies.OfType<RequestFailed>().Count());
    });

    [Fact]
    public void A_coordinator_that_is_paused_beyond_the_deadline_fails_the_put() => Run(stage =>
    {
        var world = stage.Cluster.World;
        var replies = new List<ClientReply>();
        stage.Await(stage.Client.PutAsync("warm", Bytes("1"), DynamoContext.None));
        world.Arrived += (_, message) => replies.AddRange((message as ClientReplies)?.Replies ?? []);
        SimProcess? coordinator = null;
        world.Announced = process => coordinator ??= process;
        foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(20);
        _ = stage.Client.TryPutAsync("late", Bytes("1"), DynamoContext.None, new(Timeout: TimeSpan.FromMilliseconds(100)));
        Assert.True(world.RunUntil(() => coordinator is not null, TimeSpan.FromSeconds(1)));
        stage.Pass(0.015);

        coordinator!.Pause();
        stage.Pass(0.1);
        coordinator.Resume();
        stage.Pass(1);

        Assert.IsType<RequestFailed>(Assert.Single(replies));
    });

    [Theory]
    [InlineData(Verb.Update, null)]
    [InlineData(Verb.Put, null)]
    [InlineData(Verb.Put, 3600.0)]
    public void A_refill_misses_no_write_that_a_slow_replica_acknowledges_later(Verb verb, double? ttl) =>
        AssertPasses(run => HungDiskCourses.LoseDiskBesideSlowReplica(run, verb, ttl));

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void A_put_whose_relay_is_lost_gives_up_its_turn(int downSeconds) => Run(options: LongGrace, test: stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        var put = RelayToSecondPrimary(stage, () => stage.Cluster.Kill(primaries[1], losesTail: false));
        primaries[0].Disk.IsHung = false;
        if (downSeconds == 0) stage.Cluster.Start(primaries[1]);

        stage.Pass(3.2);

        stage.Await(stage.Client.OverwriteAsync(KeyOf("ann"), Bytes("3")));
        Assert.Equal("3", stage.TextOf("ann"));
        Assert.False(put.IsCompleted);
    });

    [Fact]
    public void A_relay_that_ends_late_leaves_the_turn_with_the_next_request() => Run(options: LongGrace, test: stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        var lost = RelayToSecondPrimary(stage, () => stage.Cluster.Kill(primaries[1], losesTail: false), seconds: 5);
        var ends = stage.Cluster.World.Now + TimeSpan.FromSeconds(5);
        primaries[0].Disk.IsHung = false;
        stage.Pass(4);
        foreach (var node in primaries) node.Disk.Stall = TimeSpan.FromMilliseconds(700);
        var promises = new HashSet<object?>();
        stage.Cluster.World.Arrived += (at, message) =>
        {
            if (message is StepBatch { Steps: [{ Step: RoundStep.Promise } step] }) promises.Add(step.Set.Promised());
        };

        var holder = stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("holder"), Patient);
        stage.Pass(0.1);
        var waiter = stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("waiter"), Patient);
        stage.Cluster.Finish(Task.WhenAll(lost, holder, waiter));

        Assert.True(stage.Cluster.World.Now > ends + TimeSpan.FromSeconds(1));
        Assert.Equal([false, true, false], new[] { lost, holder, waiter }.Select(put => stage.Await(put).IsDone));
        Assert.Equal("holder", stage.TextOf("ann"));
        Assert.Single(promises);
        Assert.Empty(stage.Cluster.World.Crashes);
    });

    // Otherwise it waits until a peer proves faster, and the last primary of a key has no such peer.
    [Fact]
    public void A_primary_whose_disk_has_long_hung_does_not_wait_for_it() => Run(stage =>
    {
        var first = stage.PrimariesOf("ann")[0];
        stage.Claim("warm", "1");
        first.Disk.IsHung = true;
        _ = first.Engine!.SetMetaAsync("hang", [1]);
        stage.Pass(15);
        var began = stage.Cluster.World.Now;

        stage.Claim("ann", "1");

        Assert.InRange(stage.Cluster.World.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
    });

    [Fact]
    public void A_lease_expires_while_the_disk_of_its_first_primary_hangs() => Run(stage =>
    {
        HangInNextAnnouncedCommit(stage, stage.PrimariesOf("ann")[0]);
        stage.Claim("ann", "1", TimeSpan.FromSeconds(2));

        stage.Pass(12);

        Assert.All(stage.RecordsOf("ann")[1..], record => Assert.True(record.IsDeleted));
    });

    // Primaries that ask for each other's keys wait for the same rounds, and so work at the pace of one.
    [Fact]
    [Trait("Level", "Soak")]
    public void Overdue_leases_expire_as_fast_as_the_first_ones() => Run(options: EvenShares, test: stage =>
    {
        var (world, store) = (stage.Cluster.World, stage.Cluster.Nodes[0].Engine!);
        var due = world.Now + TimeSpan.FromSeconds(10);
        foreach (var chunk in Enumerable.Range(0, 2500).Chunk(50))
            stage.Await(Task.WhenAll(chunk.Select(i => stage.ClaimAsync($"k{i}", "1", due - world.Now))));
        foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(200);

        var (early, late) = (ExpiriesInTenSecondsFrom(2), ExpiriesInTenSecondsFrom(14));

        Assert.True(early > 0 && late > 0.8 * early, $"{early} leases, then {late}");

        long ExpiriesInTenSecondsFrom(int second)
        {
            world.RunFor(due + TimeSpan.FromSeconds(second) - world.Now);
            var before = store.Tombstones;
            stage.Pass(10);
            return store.Tombstones - before;
        }
    });

    private static void AssertPasses(Func<ScriptedRun, IEnumerable<Violation>> script) =>
        Assert.Empty(new Courses.Course(default, HungDiskCourses.Options, script).Run(Scenario.Usual));

    private static void HangInNextAnnouncedCommit(LinearizableStage stage, SimNode node)
    {
        stage.Claim("warm", "1");
        stage.Pass(1);
        stage.Cluster.World.Announced = process =>
        {
            if (process != node.Process) return;
            stage.Cluster.World.Announced = null;
            node.Disk.IsHung = true;
        };
    }

    /// <param name="strike">Runs once the first primary, whose disk hangs, has passed a put of the key "ann" on.</param>
    private static Task<DynamoResult<PutResult>> RelayToSecondPrimary(
        LinearizableStage stage, Action strike, int seconds = 30)
    {
        var (primaries, world) = (stage.PrimariesOf("ann"), stage.Cluster.World);
        HangInNextAnnouncedCommit(stage, primaries[0]);
        var hasArrived = false;
        world.Arrived += (at, message) =>
            hasArrived |= at == primaries[1].Process && message is ClientBatch { Requests: [{ IsForwarded: true }] };
        var put = stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("relayed"), new(Timeout: TimeSpan.FromSeconds(seconds)));
        Assert.True(world.RunUntil(() => hasArrived, TimeSpan.FromSeconds(5)));
        strike();
        return put;
    }
}
