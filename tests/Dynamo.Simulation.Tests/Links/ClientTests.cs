using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Sessions;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.Links;

public sealed class ClientTests
{
    private static readonly RequestSettings Waits = new() { WaitFor = DatacenterWait.All };
    private static readonly byte[] Value = [1];

    [Fact]
    public void An_awaited_write_is_readable_in_the_other_site_after_about_one_round_trip() => TwoSites.Run(s =>
    {
        s.Link();
        var start = s.World.Now;
        var put = Run(s, s.East.Client.PutIfAbsentAsync("k", Value, Waits));
        Assert.InRange((s.World.Now - start).TotalMilliseconds, 80, 200);
        Assert.Equal(["west"], put.Datacenters);
        Assert.True(s.West.Get("k").IsFound);
        Assert.Equal(["west"], Run(s, s.East.Client.TryDeleteAsync("k", put.Context, Waits)).Value!.Datacenters);
        Assert.False(s.West.Get("k").IsFound);

        // The coordinator dies after it has shipped the write, so another node must confirm.
        var isAsked = false;
        s.World.Arrived = (_, message) => isAsked |= message is RemoteWait;
        var again = s.East.Client.PutIfAbsentAsync("k", Value, Waits);
        Assert.True(s.World.RunUntil(() => isAsked, TwoSites.Limit));
        s.Wait(0.07);
        Assert.False(again.IsCompleted);
        s.East.Cluster.Kill(s.East.Cluster.Nodes.Single(node => node.Id == put.Took[0].Node), losesTail: false);
        Assert.Equal(["west"], Run(s, again).Datacenters);
    });

    [Fact]
    public void A_failed_wait_leaves_the_write_stored_once() => TwoSites.Run(s =>
    {
        var session = s.East.Client.Session();
        var alone = Assert.Throws<DynamoReplicationException>(() => Run(s, session.PutAsync("k", Value, Waits)));
        Assert.Contains("no linked data centre", alone.Message, StringComparison.Ordinal);
        Assert.Equal(alone.Receipt.Context, session.ContextOf("k"));
        s.Link();
        s.Cut();
        var start = s.World.Now;
        var late = Assert.IsType<DynamoReplicationException>(
            Run(s, s.East.Client.TryApplyAsync("n", DynamoUpdate.Increment(1), Waits)).Error);
        Assert.InRange((s.World.Now - start).TotalSeconds, 2.5, 3.1);
        Assert.Equal(("not-replicated", true, "west", 1),
            (late.Code, late.MayHaveTakenEffect, late.Missing.Single(), late.Receipt.Counter));
        s.Wan.Heal();
        s.Sync();
        Assert.Equal(2, Run(s, s.West.Client.ApplyAsync("n", DynamoUpdate.Increment(1), Waits)).Counter);
    });

    [Fact]
    public void Failover_repeats_a_get_but_no_doubtful_write_and_fails_back() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        var hasArrived = false;
        s.World.Arrived = (_, message) => hasArrived |= message is ClientBatch;
        var put = client.TryPutAsync("doubtful", Value, DynamoContext.None);
        Assert.True(s.World.RunUntil(() => hasArrived, TwoSites.Limit));
        KillEast(s);
        AssertReads(s, client, "west");
        Assert.True(Run(s, put).Error?.MayHaveTakenEffect);
        Assert.False(s.West.Get("doubtful").IsFound);
        AssertReads(s, WithFailover(s, "late"), "west");

        s.East.Cluster.Start(s.East.Cluster.Nodes[0]);
        s.Wait(5);
        AssertReads(s, client, "west");
        foreach (var node in s.East.Cluster.Nodes.Take(1..3)) s.East.Cluster.Start(node);
        s.Wait(10);
        AssertReads(s, client, "east");
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_steady_writer_returns_only_to_a_site_that_has_all_its_writes() => TwoSites.Run(s =>
    {
        var client = FailedOver(s);
        s.West.Fill(60);
        foreach (var node in s.East.Cluster.Nodes.Take(3)) s.East.Cluster.Start(node);
        var (start, written) = (s.World.Now, 0);
        for (; client.Datacenter == "west"; written++)
        {
            Assert.InRange((s.World.Now - start).TotalSeconds, 0, 60);
            Run(s, client.PutAsync($"mine{written}", Value, DynamoContext.None));
        }
        // No further write may arrive.
        s.Cut();
        Assert.Equal(60, s.East.Count(60));
        Assert.All(Enumerable.Range(0, written), i => Assert.True(Run(s, client.GetAsync($"mine{i}")).IsFound));
        Assert.Equal("east", client.Datacenter);
    }, west: "dynamo.links.rate = 16KiB");

    [Fact]
    public void A_client_avoids_a_site_that_is_behind_until_the_other_dies() => TwoSites.Run(s =>
    {
        var client = FailedOver(s);
        // At the link's rate, this value takes a minute.
        s.West.Put("large", bytes: 1_000_000);
        foreach (var node in s.East.Cluster.Nodes.Take(3)) s.East.Cluster.Start(node);
        s.Wait(10);
        AssertReads(s, client, "west");
        foreach (var node in s.West.Cluster.Nodes.Take(3)) s.West.Cluster.Kill(node, losesTail: false);
        AssertReads(s, client, "east");
    }, west: "dynamo.links.rate = 16KiB");

    [Fact]
    [Trait("Level", "Soak")]
    public void An_idle_client_leaves_a_site_while_a_partition_has_no_primary() => TwoSites.Run(s =>
    {
        s.East.Fill(20);
        s.Link();
        var client = WithFailover(s, "app");
        s.Wait(2);
        s.East.Cluster.Kill(s.East.Cluster.Nodes[2], losesTail: false);
        s.Wait(10);
        for (var i = 0; i < 20; i++, s.Wait(1))
            Assert.Equal((true, "west"), (Run(s, client.GetAsync($"k{i}")).IsFound, client.Datacenter));
        s.East.Cluster.Start(s.East.Cluster.Nodes[2]);
        s.Wait(15);
        Assert.Equal("east", client.Datacenter);
    }, both: "dynamo.bucket { n = 1, r = 1, w = 1 }");

    [Fact]
    [Trait("Level", "Soak")]
    public void A_client_leaves_a_site_that_refuses_writes_but_not_one_that_has_lost_a_node() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        s.East.Cluster.Kill(s.East.Cluster.Nodes[0], losesTail: false);
        Assert.Equal("east", Write(s, client, seconds: 12));
        s.East.Cluster.Start(s.East.Cluster.Nodes[0]);
        foreach (var node in s.East.Cluster.Nodes) node.Disk.Room = DiskRoom.Full;
        Assert.Equal("east west", Write(s, client, seconds: 40));
        foreach (var node in s.East.Cluster.Nodes) node.Disk.Room = default;
        Assert.Equal("west east", Write(s, client, seconds: 60));
    });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(null, "east west")]
    [InlineData(3, "east")]
    public void A_missed_quorum_counts_against_a_site_unless_the_request_set_it(int? w, string sites) => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        foreach (var node in s.East.Cluster.Nodes.Skip(1)) node.Disk.Room = DiskRoom.Full;
        Assert.Equal(sites, Write(s, client, seconds: 12, new RequestSettings { W = w }));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_client_switches_ever_more_rarely_between_two_sites_that_fail() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        foreach (var node in s.East.Cluster.Nodes.Concat(s.West.Cluster.Nodes)) node.Disk.Room = DiskRoom.Full;
        var (early, late) = (Write(s, client, seconds: 60), Write(s, client, seconds: 60));
        Assert.StartsWith("east west", early, StringComparison.Ordinal);
        Assert.InRange(late.Split(' ').Length, 1, 5);
    });

    [Fact]
    public void A_rebuilt_site_gets_no_request_until_it_is_seeded() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        s.East.Restart(isEmpty: true, 0, 1, 2);
        s.Wait(6);
        AssertReads(s, client, "west");
        AssertReads(s, WithFailover(s, "late"), "west");
        s.Finish(s.West.Admin.ForceUnlinkAsync(s.West.Contact, "east", TwoSites.Limit));
        s.Finish(s.West.Admin.LinkAsync(s.West.Contact, s.East.Contact, TwoSites.Limit));
        // The site counts as down until it is active, and must then be healthy for four seconds.
        for (var i = 0; i < 200 && client.Datacenter == "west"; i++, s.Wait(0.05))
            Assert.True(Run(s, client.GetAsync("k")).IsFound);
        AssertReads(s, client, "east");
    });

    [Fact]
    public void A_rebuilt_site_gets_no_request_while_the_other_site_is_down() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        foreach (var node in s.West.Cluster.Members.ToArray()) s.West.Cluster.Kill(node, losesTail: false);
        s.East.Restart(isEmpty: true, 0, 1, 2);
        s.Wait(10);

        Assert.False(Run(s, client.TryPutAsync("k", Value, DynamoContext.None)).IsDone);
        Assert.Equal(0, s.East.Records);
    });

    [Fact]
    public void An_unlinked_stranger_in_place_of_the_only_site_in_use_gets_no_request() => TwoSites.Run(s =>
    {
        s.East.Put("k");
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        s.East.Restart(isEmpty: true, 0, 1, 2);
        s.Wait(10);

        Assert.False(Run(s, client.TryPutAsync("k", Value, DynamoContext.None)).IsDone);
        Assert.Equal(0, s.East.Records + s.West.Records);
    });

    [Fact]
    public void Without_failover_a_client_with_mixed_contacts_uses_neither_cluster() => TwoSites.Run(s =>
    {
        var client = s.East.Cluster.Client("app", false, change: o => o with { Contacts = [s.East.Contact, s.West.Contact] });
        var error = Run(s, client.TryPutAsync("k", new byte[1], DynamoContext.None)).Error;
        Assert.StartsWith("the contacts belong to different clusters", error?.Message, StringComparison.Ordinal);
        Assert.Equal(0, s.East.Records + s.West.Records);
    });

    private static T Run<T>(TwoSites s, Task<T> request) => s.East.Cluster.Run(request, TwoSites.Limit);

    private static DynamoClient WithFailover(TwoSites s, string name) =>
        s.East.Cluster.Client(name, resendsPuts: true, change: options => options with { Failover = [$"{s.West.Contact}"] });

    /// <summary>A client that has moved to west, while east is down.</summary>
    private static DynamoClient FailedOver(TwoSites s)
    {
        s.East.Put("k");
        s.Link();
        var client = WithFailover(s, "app");
        AssertReads(s, client, "east");
        KillEast(s);
        AssertReads(s, client, "west");
        return client;
    }

    /// <summary>Starts five puts a second, whatever becomes of them, and returns the sites that the client went through.</summary>
    private static string Write(TwoSites s, DynamoClient client, int seconds, RequestSettings? settings = null)
    {
        List<string?> sites = [client.Datacenter];
        for (var i = 0; i < 5 * seconds; i++, s.Wait(0.2))
        {
            _ = client.TryPutAsync($"at {s.World.Now}", Value, DynamoContext.None, settings);
            if (client.Datacenter != sites[^1]) sites.Add(client.Datacenter);
        }
        return string.Join(' ', sites);
    }

    private static void AssertReads(TwoSites s, DynamoClient client, string site) =>
        Assert.Equal((true, site), (Run(s, client.GetAsync("k")).IsFound, client.Datacenter));

    private static void KillEast(TwoSites s)
    {
        foreach (var node in s.East.Cluster.Nodes.Take(3)) s.East.Cluster.Kill(node, losesTail: false);
    }
}
