using Dynamo.Core.Calls;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Links;

public sealed class FailoverTests
{
    // The links that sites a, b and c report: name, id, and Active, Seeding or Unlinked. "!": unreachable.
    [Theory]
    [InlineData("a1A b2A | a1A b2A", 0)]
    [InlineData("! a1A b2A | a1A b2A", 1)]
    [InlineData("a2S b1A | a2S b1A", 1)]
    [InlineData("! a1A b2S c3A | a1A b2S c3A | a1A b2S c3A", 2)]
    [InlineData("! a1A b2A | ", 0)]
    [InlineData("! | b1A c2A", 0)]
    [InlineData(" | ! a1A b2A", 1)]
    [InlineData("a1A b2A | a1U b2A", 1)]
    [InlineData("a1A b2A | a3A b2A", 1)]
    [InlineData("! a1A b2U | a1A b2A", 0)]
    [InlineData("a1A b2U | a1U b2A", 0)]
    public void The_first_reachable_site_with_the_data_is_chosen(string sites, int expected) =>
        Assert.Equal(expected, Failover.Choose([.. sites.Split('|').Select(ViewOf)]));

    private static SiteView ViewOf(string text, int index) => new(
        $"{(char)('a' + index)}",
        text.Split([' ', '!'], StringSplitOptions.RemoveEmptyEntries).Aggregate(LinkState.Empty, (links, entry) =>
            links.With(entry[..1], new Datacenter(entry[1], (LinkStatus)"SAU".IndexOf(entry[2]), "a", new(1, [])))),
        IsReachable: !text.Contains('!'));
}
