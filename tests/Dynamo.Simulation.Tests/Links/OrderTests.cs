using Dynamo.Client;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>Orders about links that miss a node, step by step.</summary>
public sealed class OrderTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);
    private static readonly DynamoKey Private = new("k", "home");

    [Fact]
    public void A_force_unlink_succeeds_only_once_it_survives_a_lost_disk() => TwoSites.Run(s =>
    {
        s.Link();
        s.Cut();
        CutOff(s.East, 0);
        AssertInDoubt("east-n2, east-n3", () => s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "west", Patience)));

        s.World.Network.Heal();
        s.Wait(5);
        s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "west", Patience));
        s.East.Restart(isEmpty: true, 0);
        s.Wait(10);
        Assert.Empty(s.East.Info.Links);
    });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData("east")]
    [InlineData("west")]
    public void A_link_succeeds_only_once_it_survives_a_lost_disk(string name) => TwoSites.Run(s =>
    {
        var site = name == "east" ? s.East : s.West;
        s.East.Fill(1);
        CutOffAtInvitation(s, site, 0);
        AssertInDoubt("a lost disk could undo that", s.StartLink);

        s.World.Network.Heal();
        s.Wait(5);
        s.StartLink();
        site.Restart(isEmpty: true, 0);
        s.Wait(10);
        s.Sync();
    }, both: "dynamo.links.timeout = 10s");

    [Fact]
    public void A_node_that_missed_the_second_force_unlink_does_not_separate_the_other_sites() => TwoSites.Run(s =>
    {
        var north = new TwoSites.Side(s.World, "north", "");
        s.Wait(5);
        s.Link();
        s.Finish(s.East.Admin.LinkAsync(s.East.Contact, north.Contact, Patience));
        s.Wait(5);
        using (s.Wan.Isolate("east"))
        {
            s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "west", Patience));
            CutOff(s.East, 2);
            s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "north", Patience));
            // Only the node that still lists north reaches the other sites.
            foreach (var node in s.East.Cluster.Members.Take(2)) node.Process.Pause();
        }
        s.Wait(15);
        foreach (var node in s.East.Cluster.Members) node.Process.Resume();
        s.World.Network.Heal();
        s.Wait(20);
        Assert.Equal(["north"], s.West.Info.Links.Select(link => link.Name));
        Assert.Equal(["west"], north.Info.Links.Select(link => link.Name));
    });

    [Fact]
    public void A_site_that_gives_up_both_peers_leaves_them_linked_although_one_has_not_heard_of_the_other() => TwoSites.Run(s =>
    {
        var north = new TwoSites.Side(s.World, "north", "");
        s.Wait(5);
        s.Link();
        using (s.Wan.Isolate("west"))
        {
            s.Finish(s.East.Admin.LinkAsync(s.East.Contact, north.Contact, Patience));
            s.Wan.Cut("east", "north");
            s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "north", Patience));
            s.Finish(s.East.Admin.ForceUnlinkAsync(s.East.Contact, "west", Patience));
        }
        s.Wan.Heal();
        s.Wan.Cut("west", "north");
        s.Wait(15);
        s.Wan.Heal();
        s.Wait(20);
        Assert.Equal(["north"], s.West.Info.Links.Select(link => link.Name));
        Assert.Equal(["west"], north.Info.Links.Select(link => link.Name));
    });

    // With the short timeout the invitation gets no response, and heartbeats finish the link.
    [Theory]
    [Trait("Level", "Soak")]
    [InlineData("10s", "have not: west-n3")]
    [InlineData("2s", "west did not confirm")]
    public void A_link_that_misses_a_node_says_so_and_status_names_the_stray_keys(string timeout, string reason) => TwoSites.Run(s =>
    {
        s.Finish(s.East.Admin.SetBucketDatacentersAsync(s.East.Contact, "home", ["east"], Patience));
        s.East.Fill(1);
        CutOffAtInvitation(s, s.West, 2);
        AssertInDoubt(reason, s.StartLink);

        foreach (var node in s.West.Cluster.Members.Take(2)) s.World.Network.Cut("west-c1", node.Id.Name);
        s.Wait(10);
        s.Finish(s.West.Client.PutAsync(Private, new byte[1], DynamoContext.None, new(W: 1, Timeout: Patience)));
        s.World.Network.Heal();
        s.Wait(25);
        s.StartLink();
        Assert.Contains(Warnings(), warning => warning.Contains("keys of bucket home", StringComparison.Ordinal));

        s.Finish(s.East.Admin.SetBucketDatacentersAsync(s.East.Contact, "home", [], Patience));
        s.Sync();
        Assert.True(s.East.Get(Private).IsFound);
        s.Wait(2);
        Assert.Empty(Warnings());

        IReadOnlyList<string> Warnings() =>
            s.West.Cluster.Run(s.West.Admin.StatusAsync(s.West.Cluster.Nodes[2].Address, Patience), Patience).Warnings;
    }, both: $"dynamo.links.timeout = {timeout}");

    [Fact]
    public void A_site_that_is_left_out_refuses_the_bucket_when_the_command_returns() => TwoSites.Run(
        s =>
        {
            s.Link();
            s.Wan.Delay = TimeSpan.FromMilliseconds(300);
            s.Wait(5);
            s.Finish(s.East.Admin.SetBucketDatacentersAsync(s.East.Contact, "home", ["east"], Patience));
            Assert.Throws<DynamoBadRequestException>(() => s.West.Put(Private));
        });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData("east")]
    [InlineData("west")]
    public void A_link_succeeds_only_once_every_member_has_saved_it(string name) => TwoSites.Run(s =>
    {
        var site = name == "east" ? s.East : s.West;
        var stopped = site.Cluster.Nodes[2];
        s.East.Fill(1);
        site.Cluster.Stop(stopped, () => { });
        s.Wait(10);

        AssertInDoubt($"have not: {stopped.Id}", s.StartLink);
        AssertInDoubt($"have not: {stopped.Id}", s.StartLink);

        site.Cluster.Start(stopped);
        s.Link();
    });

    [Fact]
    public void A_narrowed_list_succeeds_only_once_every_member_that_is_left_out_has_saved_it() => TwoSites.Run(s =>
    {
        var stopped = s.West.Cluster.Nodes[2];
        s.Link();
        s.West.Cluster.Stop(stopped, () => { });
        s.Wait(10);

        AssertInDoubt($"have not: {stopped.Id}", () => KeepIn("east"));
        AssertInDoubt($"have not: {stopped.Id}", () => KeepIn("east"));
        KeepIn("east", "west");

        s.West.Cluster.Start(stopped);
        s.Wait(10);
        KeepIn("east");

        void KeepIn(params string[] sites) =>
            s.Finish(s.East.Admin.SetBucketDatacentersAsync(s.East.Contact, "home", sites, Patience));
    });

    private static void CutOffAtInvitation(TwoSites s, TwoSites.Side site, int node)
    {
        var isCut = false;
        s.World.Arrived += (_, message) =>
        {
            if (isCut || message is not LinkRequest { To: "west" }) return;
            isCut = true;
            CutOff(site, node);
        };
    }

    private static void CutOff(TwoSites.Side site, int node)
    {
        foreach (var other in site.Cluster.Members.Where((_, i) => i != node))
            site.Cluster.World.Network.Cut(site.Cluster.Nodes[node].Id.Name, other.Id.Name);
    }

    private static void AssertInDoubt(string reason, Action command)
    {
        var failure = Assert.Throws<DynamoUnavailableException>(command);
        Assert.True(failure.MayHaveTakenEffect);
        Assert.True(failure.Message.Contains(reason, StringComparison.Ordinal), failure.Message);
    }
}
