using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>Ways in which replication between data centres has failed in other stores.</summary>
public sealed class PitfallTests
{
    private const string TinyJournal = "dynamo.links.journal-bytes = 100";

    [Theory]
    [InlineData("")]
    [InlineData(TinyJournal)]
    public void No_write_is_lost_in_a_cut_that_also_costs_a_coordinator_its_disk(string journal) => TwoSites.Run(s =>
    {
        s.Link();
        s.Cut();
        s.East.Fill(60);
        s.West.Put("k0");
        s.East.Restart(isEmpty: true, 0);
        s.Wait(10);
        s.Wan.Heal();
        s.Sync();
        Assert.Equal(60, s.West.Count(60));
        Assert.Equal((2, 2), (s.East.Get("k0").Values.Count, s.West.Get("k0").Values.Count));
    }, journal);

    [Fact]
    public void Deletes_outlast_a_long_cut_and_their_tombstones_then_go_from_both_sites_for_good() => TwoSites.Run(s =>
    {
        s.East.Fill(10);
        s.Link();
        s.Cut();
        for (var i = 0; i < 10; i++) s.Finish((i < 5 ? s.East : s.West).Client.RemoveAsync($"k{i}"));
        s.Wait(30);
        Assert.Equal((30, 30), (s.East.Records, s.West.Records));
        s.Wan.Heal();
        s.Sync();
        Assert.Equal((0, 0), (s.East.Count(10), s.West.Count(10)));
        Assert.True(s.World.RunUntil(() => s.East.Records + s.West.Records == 0, TwoSites.Limit));
        Assert.False(s.World.RunUntil(() => s.East.Records + s.West.Records > 0, TimeSpan.FromSeconds(20)));
    }, TinyJournal);

    [Fact]
    public void A_slow_link_delays_no_local_write_and_still_catches_up() => TwoSites.Run(s =>
    {
        var unlinked = Slowest();
        s.Link();
        s.Wan.BytesPerSecond = 50_000;
        Assert.InRange(Slowest() / unlinked, 0, 1.5);
        Assert.NotEqual(0, s.East.Info.Links[0].BacklogBytes);
        s.Sync();
        Assert.Equal(s.East.Get("k199").Context, s.West.Get("k199").Context);

        TimeSpan Slowest() => Enumerable.Range(0, 200).Select(i =>
        {
            var start = s.World.Now;
            s.East.Put($"k{i}");
            return s.World.Now - start;
        }).Order().ElementAt(^2);
    });

    [Fact]
    public void A_new_site_takes_writes_but_refuses_reads_until_it_is_complete_whichever_nodes_restart() => TwoSites.Run(s =>
    {
        s.East.Fill(200);
        s.StartLink();
        s.Finish(s.West.Client.PutAsync("early", new byte[1], DynamoContext.None));
        Assert.Contains(
            "seeded", Assert.ThrowsAny<DynamoException>(() => s.West.Get("k0")).Message, StringComparison.Ordinal);
        s.Wait(2);
        Assert.True(s.West.Info.IsSeeding);
        s.West.Restart(isEmpty: true, 0);
        s.East.Restart(isEmpty: false, 1);
        while (!s.West.Cluster.Run(s.West.Client.TryGetAsync("k0"), TwoSites.Limit).IsDone
            && s.World.Now < TwoSites.Limit) s.Wait(0.2);
        s.Cut();
        s.Wait(5);
        Assert.Equal(200, s.West.Count(200));
    }, "dynamo.links.rate = 16KiB");

    [Fact]
    public void Gets_send_nothing_across() => TwoSites.Run(s =>
    {
        s.East.Fill(5);
        s.Link();
        s.Wait(5);
        var crossed = new HashSet<string>();
        s.World.Arrived = (_, message) =>
        {
            if (message is LinkRequest request) crossed.Add(PackedMessage.Unpack(request.Body).GetType().Name);
        };
        var bytes = s.Wan.Bytes;
        Assert.Equal((5, 5), (s.East.Count(100), s.West.Count(100)));
        Assert.InRange(s.Wan.Bytes - bytes, 0, TwoSites.ValueBytes);
        s.Wait(1);
        Assert.Equal([nameof(LineageHello)], crossed.Except([nameof(SiteQuery), nameof(SerialQuery)]));
    }, "dynamo.links.compare-interval = 1h");

    [Fact]
    [Trait("Level", "Soak")]
    public void Neither_a_huge_record_nor_a_bucket_without_a_quorum_blocks_other_keys() => TwoSites.Run(s =>
    {
        s.West.SetBucket("all", BucketOptions.Default with { Quorum = new QuorumRules(3, 1, 3) });
        s.Link();
        s.Cut();
        s.West.Cluster.Kill(s.West.Cluster.Nodes[2], losesTail: false);
        for (var i = 0; i < 6; i++) s.Finish(s.East.Client.PutAsync("huge", new byte[1 << 20], DynamoContext.None));
        s.East.Put(new DynamoKey("k", "all"));
        s.East.Fill(20);
        s.Wan.Heal();
        s.Wait(15);
        Assert.Equal((20, 6), (s.West.Count(20), s.West.Get("huge").Values.Count));
        Assert.True(s.East.Info.Links[0].Lag > TimeSpan.FromSeconds(15));
        s.West.Cluster.Start(s.West.Cluster.Nodes[2]);
        s.Sync();
    }, "dynamo.limits.record-bytes = 8MiB");

    [Fact]
    public void The_surviving_site_knows_its_recovery_point_even_after_a_restart() => TwoSites.Run(s =>
    {
        s.Link();
        var ackedMs = new List<long>();
        for (var i = 0; i < 100; i++)
        {
            s.Wait(0.05);
            s.East.Put($"k{i}");
            ackedMs.Add(s.World.TrueTimeMs);
        }
        foreach (var node in s.East.Cluster.Members) s.East.Cluster.Kill(node, losesTail: true);
        s.Wait(12);
        s.West.Restart(isEmpty: false, 0, 1, 2);
        s.Wait(5);
        var pointMs = s.West.Info.Links[0].ReceivedUpTo!.Value.ToUnixTimeMilliseconds();
        var promised = ackedMs.Count(ms => ms < pointMs);
        Assert.InRange(promised, 60, 99);
        Assert.Equal(promised, s.West.Count(promised));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_cut_blocks_no_join_and_an_unlink_ends_under_load() => TwoSites.Run(s =>
    {
        s.Link();
        s.Cut();
        s.East.Fill(40);
        var (east, spare) = (s.East, s.East.Cluster.Nodes[3]);
        east.Cluster.Start(spare);
        s.Wait(3);
        s.Finish(east.Admin.StageAsync(east.Contact, spare.Id, ChangeKind.Join, null, TwoSites.Limit));
        var plan = east.Cluster.Run(east.Admin.PlanAsync(east.Contact, TwoSites.Limit), TwoSites.Limit);
        s.Finish(east.Admin.SubmitAsync(east.Contact, plan, TwoSites.Limit));
        s.Wait(20);
        Assert.Equal((plan.Epoch, true, 120), (spare.State.Ring.Epoch, spare.State.Ring.IsSettled, east.Records));
        s.Wan.Heal();
        var unlink = east.Admin.UnlinkAsync(east.Contact, "west", TwoSites.Limit);
        for (; !unlink.IsCompleted; s.Wait(0.1)) east.Put("busy");
        s.Finish(unlink);
        s.Wait(3);
        Assert.Equal((40, 0, 0), (s.West.Count(40), east.Info.Links.Count, s.West.Info.Links.Count));
        Assert.False(spare.Engine!.Journal.IsOn);
    }, "dynamo.transfers.drop-delay = 4s");

    [Theory]
    [InlineData("")]
    [InlineData(TinyJournal)]
    public void Seeding_and_catching_up_send_one_copy(string journal) => TwoSites.Run(s =>
    {
        s.East.Fill(200);
        Assert.InRange(CopiesOf(s.Link), 1, 1.2);
        s.Cut();
        s.Wait(5);
        s.East.Fill(200);
        s.Wait(1);
        s.Wan.Heal();
        Assert.InRange(CopiesOf(s.Sync), 1, 1.2);

        double CopiesOf(Action step)
        {
            var before = s.Wan.Bytes;
            step();
            return (s.Wan.Bytes - before) / (200d * TwoSites.ValueBytes);
        }
    }, journal);
}
