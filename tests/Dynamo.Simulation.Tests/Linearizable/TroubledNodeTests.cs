using Dynamo.Client;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Linearizable keys whose primaries are slow, full or drained.</summary>
public sealed class TroubledNodeTests
{
    private static readonly RequestSettings Patient = new(Timeout: TimeSpan.FromSeconds(20));
    private static readonly SimOptions LongGrace = new(Nodes: 3, Partitions: 4) { Grace = TimeSpan.FromMinutes(1) };

    [Theory]
    [InlineData(480)]
    [InlineData(600)]
    [InlineData(2000)]
    public void Slow_disks_make_requests_slow_and_fail_none(int syncMs) => Run(options: LongGrace, test: stage =>
    {
        stage.Claim("warm", "1");
        foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(syncMs);
        var claims = new List<Task>();

        for (var i = 0; i < 8; i++)
        {
            claims.Add(stage.Client.PutIfAbsentAsync(KeyOf($"k{i}"), Bytes("1"), Patient));
            stage.Pass(0.27);
        }

        stage.Cluster.Finish(Task.WhenAll(claims));
        for (var i = 0; i < claims.Count; i++) Assert.Equal("1", stage.TextOf($"k{i}"));
    });

    [Fact]
    public void A_step_whose_message_is_lost_is_sent_again() => Run(options: LongGrace, test: stage =>
    {
        var (first, network) = (stage.PrimariesOf("ann")[0], stage.Cluster.World.Network);
        stage.Claim("warm", "1");
        foreach (var other in stage.PrimariesOf("ann")[1..]) network.Cut(first.Id.Name, other.Id.Name);
        var claim = stage.Client.PutIfAbsentAsync(KeyOf("ann"), Bytes("1"), Patient);
        stage.Pass(0.1);
        foreach (var other in stage.PrimariesOf("ann")[1..]) stage.Cluster.Kill(other, losesTail: false);
        network.Heal();
        foreach (var other in stage.PrimariesOf("ann")[1..]) stage.Cluster.Start(other);

        stage.Pass(5);

        Assert.True(claim.IsCompletedSuccessfully, $"{claim.Exception}");
    });

    [Theory]
    [InlineData(1500, 120)]
    [InlineData(2500, 200)]
    public void Writes_go_around_a_first_primary_that_is_the_slowest(int ownMs, int peerMs) => Run(stage =>
    {
        var claimed = stage.Claim("ann", "1");
        foreach (var (i, node) in stage.PrimariesOf("ann").Index())
            node.Disk.Stall = TimeSpan.FromMilliseconds(i == 0 ? ownMs : peerMs);

        for (var i = 0; i < 20; i++)
            claimed = stage.Await(stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes($"{i}"), claimed.Context));

        Assert.Equal("19", stage.TextOf("ann"));
    });

    [Fact]
    public void Writes_go_around_a_hung_first_primary_whose_peers_were_full() => Run(stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        foreach (var node in primaries[1..]) node.Disk.Room = DiskRoom.DeletesOnly;
        stage.Fails<DynamoQuorumException>(stage.ClaimAsync("ann", "0"));
        foreach (var node in primaries[1..]) node.Disk.Room = DiskRoom.Enough;
        stage.Pass(1);
        Hang(primaries[0]);

        stage.Claim("ann", "1");

        Assert.Equal("1", stage.TextOf("ann"));
    });

    [Fact]
    public void A_refill_does_not_wait_for_a_hung_source_that_has_spread_no_step() => Run(stage =>
    {
        var nodes = stage.Cluster.Nodes;
        stage.Claim("ann", "1");
        stage.Pass(1);
        Hang(nodes[0]);

        stage.Cluster.Kill(nodes[1], losesTail: true);
        nodes[1].Disk.Wipe();
        stage.Cluster.Start(nodes[1]);
        stage.Pass(10);

        Assert.True(nodes[1].Engine!.Gaps.IsEmpty);
    });

    [Fact]
    public void A_slow_coordinator_serves_a_put_that_its_faster_peer_cannot() => Run(options: LongGrace, test: stage =>
    {
        stage.Claim("warm", "1");
        var primaries = stage.PrimariesOf("ann");
        foreach (var node in primaries[..2]) node.Disk.Stall = TimeSpan.FromMilliseconds(700);
        primaries[2].Disk.Room = DiskRoom.DeletesOnly;

        stage.Await(stage.Client.PutIfAbsentAsync(KeyOf("ann"), Bytes("1"), Patient));

        Assert.All(stage.RecordsOf("ann")[..2], record => Assert.False(record.IsOpen()));
        Assert.Equal("1", stage.TextOf("ann"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_put_that_most_disks_refuse_fails_at_once(bool oneFails) => Run(options: LongGrace, test: stage =>
    {
        var claimed = stage.Claim("ann", "1");
        var primaries = stage.PrimariesOf("ann");
        primaries[1].Disk.Room = DiskRoom.DeletesOnly;
        if (oneFails) primaries[2].Disk.IsFull = true;
        else primaries[2].Disk.Room = DiskRoom.DeletesOnly;
        var put = stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes("2"), claimed.Context, Patient);

        stage.Pass(0.1);

        Assert.True(put.IsCompleted);
        var failure = stage.Fails<DynamoQuorumException>(put);
        Assert.False(failure.MayHaveTakenEffect);
        Assert.Contains("full disk", failure.Message);
        Assert.Equal("1", stage.TextOf("ann"));
        Assert.True(stage.Await(stage.Client.RemoveAsync(KeyOf("ann"))));
    });

    [Fact]
    public void Values_expire_while_their_first_primary_is_drained() => Run(stage =>
    {
        stage.Claim("ann", "1", TimeSpan.FromSeconds(2));
        stage.Await(stage.Admin.DrainAsync(stage.PrimariesOf("ann")[0].Address, isOn: true, LinearizableStage.Timeout));

        stage.Pass(8);

        Assert.All(stage.RecordsOf("ann"), record => Assert.True(record.IsDeleted));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Another_primary_closes_the_round_of_a_coordinator_whose_commit_stalls(int syncs) => Run(stage =>
    {
        var claimed = stage.Claim("ann", "1");
        stage.Pass(1);
        StallAfterSyncs(stage, syncs);

        var put = stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes("2"), claimed.Context);
        stage.Pass(0.2);
        var get = stage.Client.GetAsync(KeyOf("ann"));

        stage.Await(put);
        Assert.True(stage.Await(get).IsFound);
        Assert.Equal("2", stage.TextOf("ann"));
    });

    [Theory]
    [InlineData(StorageMutation.None, true)]
    [InlineData(StorageMutation.ComparisonsSkipTheQueue, false)]
    public void A_refill_waits_for_the_step_that_its_source_has_spread(StorageMutation mutation, bool hasGap) => Run(
        options: new(Nodes: 3, Partitions: 4, Mutation: mutation) { Grace = TimeSpan.FromMinutes(1) }, test: stage =>
    {
        var voter = stage.PrimariesOf("ann")[1];
        stage.Claim("warm", "1");
        stage.Pass(1);
        StallAfterSyncs(stage, 1);
        _ = stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("1"), new(Timeout: TimeSpan.FromSeconds(30)));
        stage.Pass(0.1);
        Assert.Equal([false, true, true], stage.RecordsOf("ann").Select(record => record.HasProposal()));

        stage.Cluster.Kill(voter, losesTail: true);
        voter.Disk.Wipe();
        stage.Cluster.Start(voter);
        stage.Pass(10);

        Assert.Equal(hasGap, !voter.Engine!.Gaps.IsEmpty);
        stage.PrimariesOf("ann")[0].Disk.Stall = TimeSpan.Zero;
        stage.Pass(20);
        Assert.True(voter.Engine!.Gaps.IsEmpty);
    });

    private static void Hang(SimNode node)
    {
        node.Disk.Stall = TimeSpan.FromMinutes(1);
        _ = node.Engine!.SetMetaAsync("hang", [1]);
    }

    // Each step of a round is one sync. The coordinator's next commit begins when a peer has got the step before it.
    private static void StallAfterSyncs(LinearizableStage stage, int syncs)
    {
        var first = stage.PrimariesOf("ann")[0];
        if (syncs == 0) Stall();
        else stage.Cluster.World.Arrived += OnArrived;

        void OnArrived(SimProcess at, object message)
        {
            if (message is not StepBatch { Steps: [var step] } || (int)step.Step != syncs) return;
            stage.Cluster.World.Arrived -= OnArrived;
            Stall();
        }

        void Stall() => first.Disk.Stall = TimeSpan.FromSeconds(20);
    }
}
