using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.Links;

public sealed class LinkingTests
{
    private static readonly BucketOptions LastWrite = BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins };

    [Theory]
    [InlineData("dynamo.cluster.secret = other", "dynamo.cluster.secret differs")]
    [InlineData("dynamo.cluster.name = east", "its own dynamo.cluster.name")]
    [InlineData("dynamo.ring.partitions = 8", "dynamo.ring.partitions is 4 on east and 8 on west")]
    public void A_mismatch_is_refused_by_name_and_leaves_no_trace(string setting, string reason) => TwoSites.Run(s =>
    {
        AssertRefused(reason, s.StartLink);
        s.East.Fill(5);
        Assert.All(s.East.Cluster.Members, node =>
        {
            var saved = new ByteReader(node.Engine!.GetMeta("links"));
            Assert.Equal((0, true), (node.Engine.Journal.Head, LinkStateCodec.Read(ref saved).IsEmpty));
        });
    }, west: setting);

    [Fact]
    public void Conflict_modes_must_match_and_are_shared_from_then_on_while_quorums_stay_local() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.East.SetBucket("b", LastWrite);
        s.West.Put(new DynamoKey("k", "b"));
        AssertRefused("bucket b has conflicts = last-write-wins", s.StartLink);
        s.West.SetBucket("b", LastWrite);
        s.Link();
        s.West.SetBucket("b", BucketOptions.Default with { TtlMs = 5000, Quorum = new QuorumRules(2, 1, 2) });
        s.Sync();
        Assert.Equal(BucketOptions.Default with { TtlMs = 5000 }, s.East.Cluster.State.Buckets["b"].Options);
    });

    [Fact]
    public void A_site_that_was_given_up_brings_nothing_back_and_returns_only_empty() => TwoSites.Run(s =>
    {
        s.East.Fill(2);
        s.Link();
        s.Cut();
        s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "west", TwoSites.Limit));
        s.Finish(s.East.Client.RemoveAsync("k1"));
        s.Wait(12);
        s.West.Put("k1");
        s.Wan.Heal();
        s.Wait(12);
        Assert.Equal(3, s.East.Records);
        AssertRefused("empty data folders", s.StartLink);
        s.West.Restart(isEmpty: true, 0, 1, 2);
        s.Wait(5);
        s.Link();
        Assert.Equal(3, s.West.Records);
    });

    [Fact]
    public void A_site_that_has_retired_itself_may_be_shut_down_at_once() => TwoSites.Run(s =>
    {
        s.Link();
        s.West.Fill(2);
        s.Finish(s.West.Admin.UnlinkAsync(s.West.Contact, "west", TwoSites.Limit));
        s.Cut();
        Assert.Equal((0, 2), (s.East.Info.Links.Count, s.East.Count(2)));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_site_that_refuses_writes_is_not_sent_its_backlog_in_a_loop() => TwoSites.Run(s =>
    {
        s.Link();
        foreach (var node in s.West.Cluster.Members) node.Disk.Room = DiskRoom.Full;
        s.East.Fill(500);
        s.Wait(20);
        var before = s.Wan.Bytes;
        s.Wait(30);
        // One pass, which ends after a batch for each partition.
        Assert.InRange(s.Wan.Bytes - before, 0, 750 * TwoSites.ValueBytes);
        Assert.Contains("west refuses writes", s.East.Info.Links[0].WaitsFor, StringComparison.Ordinal);
    }, "dynamo.links.compare-interval = 30s");

    [Fact]
    public void A_large_value_crosses_a_slow_link_once() => TwoSites.Run(s =>
    {
        s.Link();
        s.Wan.BytesPerSecond = 70_000;
        var before = s.Wan.Bytes;
        s.East.Put("large", 1_000_000);
        s.Wait(20);
        s.Sync();
        Assert.InRange(s.Wan.Bytes - before, 1_000_000, 1_500_000);
    }, "akka.remote.transport-failure-detector.acceptable-heartbeat-pause = 20s");

    [Fact]
    public void A_bucket_stays_in_its_sites_at_no_cost_to_comparisons_until_its_list_grows() => TwoSites.Run(s =>
    {
        var (key, deepest) = (new DynamoKey("k", "home"), -1);
        s.East.Put(key);
        Scope("east");
        s.Link();
        s.World.Arrived = (_, message) =>
        {
            if (message is LinkRequest request && PackedMessage.Unpack(request.Body) is LinkTree tree)
                deepest = Math.Max(deepest, tree.Nodes.Level);
        };
        s.East.Fill(200);
        s.Sync();
        s.East.Restart(isEmpty: false, 0, 1, 2);
        s.Wait(5);
        deepest = -1;
        s.Wait(12);
        Assert.Equal((0, 600), (deepest, s.West.Records));
        AssertRefused("bucket home stays in east", () => s.West.Get(key));
        Scope();
        s.Sync();
        Assert.True(s.West.Get(key).IsFound);
        AssertRefused("west has keys", () => Scope("east"));

        void Scope(params string[] names) =>
            s.Finish(s.East.Admin.SetBucketDatacentersAsync(s.East.Contact, "home", names, TwoSites.Limit));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_site_whose_clocks_run_ahead_says_so_and_keeps_the_values_that_seem_expired() => TwoSites.Run(s =>
    {
        s.Link();
        s.Finish(s.East.Client.PutAsync(
            "k", new byte[1], DynamoContext.None, new RequestSettings(Ttl: TimeSpan.FromMinutes(10))));
        s.Sync();
        SetClocks(TimeSpan.FromHours(1));
        var status = s.West.Cluster.Run(s.West.Admin.StatusAsync(s.West.Contact, TwoSites.Limit), TwoSites.Limit);
        Assert.Contains(
            status.Warnings, warning => warning.StartsWith("the clocks of east differ", StringComparison.Ordinal));
        SetClocks(TimeSpan.Zero);
        Assert.All(s.West.Cluster.Members, node => Assert.Equal(0, node.Engine!.Tombstones));
        Assert.True(s.West.Get("k").IsFound);

        void SetClocks(TimeSpan skew)
        {
            foreach (var node in s.West.Cluster.Nodes) node.Process.ClockSkew = skew;
            s.Wait(10);
        }
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_comparison_that_skips_a_damaged_block_sends_the_other_keys_and_proves_nothing() => TwoSites.Run(s =>
    {
        s.East.Fill(400);
        var members = s.East.Cluster.Members.ToList();
        var damaged = members[0].Engine!.ScanSummaries(KeyRange.All.First, KeyRange.All.Last, null, 1)[0].Key.Token;
        members.ForEach(node => node.Disk.DamagedSummaries = damaged);
        s.StartLink();
        s.Wait(15);
        Assert.Equal(3 * 399, s.West.Records);
        Assert.Null(Assert.Single(s.East.Info.Links).Lag);

        members.ForEach(node => node.Disk.DamagedSummaries = null);
        s.Sync();
        Assert.Equal(3 * 400, s.West.Records);
    });

    private static void AssertRefused(string reason, Action step) =>
        Assert.Contains(reason, Assert.Throws<DynamoBadRequestException>(step).Message, StringComparison.Ordinal);
}
