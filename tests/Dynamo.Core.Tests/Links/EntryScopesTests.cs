using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Links;

public sealed class EntryScopesTests
{
    private static readonly Datacenter Active = new(1, LinkStatus.Active, "east", new(1, []));

    private static readonly ClusterState Upgraded = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0100))
        .With(LinkState.Empty.With("east", Active).With("west", Active));

    [Fact]
    public void Entries_are_shared_and_kept_until_both_sites_confine_them()
    {
        var east = EntryScopes.Reconcile(Upgraded, "east");
        Assert.True(east.Links.Shares("east", "west", "indexes.east"));
        Assert.Empty(EntryScopes.Foreign(east, "east"));

        var both = EntryScopes.Reconcile(EntryScopes.Reconcile(east, "west"), "east");

        Assert.Equal(["indexes.west"], EntryScopes.Foreign(both, "east"));
        Assert.Equal(["indexes.east"], EntryScopes.Foreign(both, "west"));
        Assert.Same(both, EntryScopes.Reconcile(both, "east"));
    }

    [Fact]
    public void Leftover_entries_block_no_link_and_their_list_can_be_repeated_but_not_widened()
    {
        var state = Upgraded.With(EntryScopes.Confine(Upgraded.Links, "east"));

        Linking.DemandHeld(new("west", [], state, ["indexes.east"]), state.Links);
        Assert.Same(state.Links, Linking.Scope(state, "east", "indexes.east", ["east"]));
        Assert.Throws<LinkException>(() => Linking.Scope(state, "east", "indexes.east", []));
    }
}
