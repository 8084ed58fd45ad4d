using Dynamo.Core.Calls;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Calls;

public sealed class HomeClusterTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private readonly HomeCluster _client = new(Timeout);
    private TimeSpan _now;

    [Fact]
    public void A_cluster_that_has_responded_beside_the_home_cluster_is_reported_once_and_never_followed()
    {
        Hear("shop", 1, 2, 3);
        Assert.Equal(SightingVerdict.NewRival, Hear("shop", 7, 8));
        Assert.Equal("'shop' at h:7, h:8", Assert.Single(_client.Responded(At(2))).ToString());

        Assert.Equal(SightingVerdict.Other, HearInOutage("shop", 8, 7, 9));
        Assert.Empty(_client.Responded(At(2)));
    }

    [Fact]
    public void A_rebuilt_cluster_is_followed_once_no_member_has_responded_for_the_timeout()
    {
        Hear("shop", 1, 2, 3);
        Assert.Equal(SightingVerdict.NewRival, Hear("shop", 7, 8));
        _now += Timeout / 2;
        Assert.Equal(SightingVerdict.Other, Hear("shop", 7, 8));
        _now += Timeout / 2;
        Assert.Equal(SightingVerdict.Successor, Hear("shop", 7, 8));
        Assert.Equal(SightingVerdict.Home, Hear("shop", 8, 7));
        Assert.Equal(SightingVerdict.NewRival, Hear("shop", 1, 2, 3));
    }

    [Fact]
    public void A_namesake_at_a_member_s_address_is_followed_only_once_the_other_members_are_silent()
    {
        var stranger = Seen("shop", 3) with { FoundingId = 2 };
        Hear("shop", 1, 2, 3);
        Assert.Equal(SightingVerdict.NewRival, Hear(stranger));
        _now += Timeout;
        Assert.Single(_client.Responded(At(1)));
        Assert.Equal(SightingVerdict.NewRival, Hear(stranger));
        _now += Timeout;
        Assert.Equal(SightingVerdict.Successor, Hear(stranger));
    }

    [Fact]
    public void A_new_founding_id_of_the_same_members_is_no_other_cluster()
    {
        Hear("shop", 1, 2, 3);
        Assert.Equal(SightingVerdict.Home, Hear(Seen("shop", 2, 1, 3) with { FoundingId = 2 }));
    }

    [Fact]
    public void Founders_that_have_not_met_are_one_cluster()
    {
        Hear(Seen("shop", 1) with { IsFormed = false });
        Assert.Equal(SightingVerdict.Home, Hear(Seen("shop", 2) with { IsFormed = false }));
        Assert.Equal(SightingVerdict.Home, Hear("shop", 3, 1));
    }

    [Fact]
    public void A_founder_that_has_lost_its_disk_does_not_open_the_way_to_another_cluster()
    {
        Hear("shop", 1, 2, 3);
        Hear("shop", 7);
        Assert.Equal(SightingVerdict.Home, Hear(Seen("shop", 1) with { IsFormed = false }));
        Assert.Equal(SightingVerdict.Other, HearInOutage("shop", 7));
        Assert.Equal(SightingVerdict.Home, Hear("shop", 2, 3));
    }

    [Fact]
    public void A_new_name_is_followed_only_once_no_member_responds_under_the_old_one()
    {
        Hear("shop", 1, 2, 3);
        Hear("west", 1, 2, 3);
        _now += Timeout;
        Hear("shop", 2, 1, 3);
        Assert.Equal(SightingVerdict.NewRival, Hear("west", 1, 2, 3));
        _now += Timeout;
        Assert.Equal(SightingVerdict.Successor, Hear("west", 1, 2, 3));
    }

    [Fact]
    public void The_client_of_a_copy_never_follows_the_original_whose_addresses_the_copy_lists()
    {
        Hear("staging", 11, 2, 3);
        Assert.Equal(SightingVerdict.Other, HearInOutage("shop", 2, 1, 3));
    }

    [Fact]
    public void A_cluster_with_another_name_and_other_addresses_is_never_followed()
    {
        Hear("east", 1);
        Assert.Equal(SightingVerdict.Other, HearInOutage("west", 2));
    }

    private static NodeAddress At(int port) => new("h", port);

    // The first port is that of the node that responds.
    private static ClusterSighting Seen(string name, params int[] ports) =>
        new(name, FoundingId: 1, At(ports[0]), [.. ports.Select(At)], IsFormed: true);

    private SightingVerdict HearInOutage(string name, params int[] ports)
    {
        Hear(name, ports);
        _now += 100 * Timeout;
        return Hear(name, ports);
    }

    private SightingVerdict Hear(string name, params int[] ports) => Hear(Seen(name, ports));

    private SightingVerdict Hear(ClusterSighting seen)
    {
        var verdict = _client.Judge(seen, _now);
        if (verdict is not (SightingVerdict.Home or SightingVerdict.Successor)) return verdict;
        _client.Use(seen, isSuccessor: verdict == SightingVerdict.Successor);
        _client.Responded(seen.Source);
        return verdict;
    }
}
