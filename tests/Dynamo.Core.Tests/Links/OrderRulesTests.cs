using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Links;

public sealed class OrderRulesTests
{
    private static readonly LinkState Two = LinkState.Empty.With("east", SiteAt("e1")).With("west", SiteAt("w1"));
    private static readonly LinkState Three = Two.With("north", SiteAt("n1"));

    [Fact]
    public void A_new_or_repeated_link_needs_all_members_of_its_two_sites()
    {
        Assert.Equal(["east", "north"], OrderRules.MustAllSaveLink(Two, Three, "east", "north"));
        Assert.Equal(["east", "north"], OrderRules.MustAllSaveLink(Three, Three, "east", "north"));
    }

    [Fact]
    public void A_new_address_needs_no_absent_member_even_if_the_site_lacks_a_bucket()
    {
        var before = KeptIn(Two, "east");
        var moved = before.With("west", SiteAt("w2", version: 2));

        Assert.Empty(OrderRules.MustAllSaveLink(before, moved, "east", "west"));
    }

    [Theory]
    [InlineData("", "east west", "north")]
    [InlineData("east west", "east west", "north")]
    [InlineData("east west", "east north", "west")]
    [InlineData("east", "east west", "")]
    [InlineData("east", "", "")]
    public void A_list_needs_all_members_of_the_sites_that_it_leaves_out_unless_it_only_grows(
        string former, string list, string needed)
    {
        var sites = OrderRules.MustAllSaveList(KeptIn(Three, former), KeptIn(Three, list), "east", "home");

        Assert.Equal(needed, string.Join(' ', sites));
    }

    private static Datacenter SiteAt(string host, long version = 1) =>
        new(Id: 1, LinkStatus.Active, "east", new(version, [new NodeAddress(host, 7100)]));

    private static LinkState KeptIn(LinkState links, string sites) =>
        links.With("home", new Revised<string>(1, [.. sites.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
}
