using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Links;

public sealed class RenamingTests
{
    // The links of "old", which is to become "new": each name with Active or Unlinked.
    [Theory]
    [InlineData("", null)]
    [InlineData("oldA westU", null)]
    [InlineData("oldA westA", "a linked cluster cannot be renamed, because west would stop replicating with it")]
    [InlineData("oldA newA", "a linked cluster cannot be renamed, because new would stop replicating with it")]
    [InlineData("oldA newU", "new is the name of a data centre that was linked before, so choose another")]
    public void Only_a_cluster_without_peers_is_renamed(string sites, string? reason) =>
        Assert.Equal(reason, Renaming.WhyNot(LinksOf(sites), "old", "new"));

    [Theory]
    [InlineData("", "north old", "new north")]
    [InlineData("", "new old", "new old")]
    [InlineData("", "north", "north")]
    [InlineData("newA oldA", "old", "old")]
    public void A_bucket_stays_in_the_renamed_cluster(string sites, string before, string after)
    {
        var links = LinksOf(sites).With("b", new Revised<string>(1, [.. before.Split(' ')]));
        var renamed = Renaming.Apply(links, "old", "new");
        Assert.Equal(after, string.Join(' ', renamed.Merge(links).Scopes["b"].Items));
        Assert.Equal(renamed.Hash, Renaming.Apply(renamed, "old", "new").Hash);
    }

    private static LinkState LinksOf(string sites) => sites.Split(' ', StringSplitOptions.RemoveEmptyEntries).Aggregate(
        LinkState.Empty, (links, site) => links.With(
            site[..^1], new Datacenter(1, site[^1] == 'A' ? LinkStatus.Active : LinkStatus.Unlinked, "old", new(1, []))));
}
