using Dynamo.Core.Gossip;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Core.Tests.Membership;

public sealed class SavedAddressesTests
{
    private static readonly Member[] Members =
        [.. Enumerable.Range(1, 4).Select(i => Given.Member(new NodeId($"n{i}"), new NodeAddress("h", i)))];

    // This node is n1. It has admitted n2, another cluster responds at the address of n3, and n4 is silent.
    [Theory]
    [InlineData(true, true, true, "n1 n2")]
    [InlineData(true, false, true, "n1 n2 n4")]
    [InlineData(false, true, true, "n1 n2 n4")]
    [InlineData(false, true, false, "n1 n2 n4")]
    public void A_member_whose_address_is_in_doubt_is_down_and_has_no_port(
        bool hasFormerName, bool hasMoved, bool wasRenamed, string shown)
    {
        var state = Given.State(Members).WithRing(8).With(new ClusterHeader(FeatureLevel.V0130));
        var view = new ClusterView(Members[0].Id, wasRenamed ? FormerNames.Track(state, "staging", former: "shop") : state, []);
        var addresses = new SavedAddresses(address => address.Port == 2, address => address.Port == 3)
        {
            HasFormerName = hasFormerName,
            Saved = hasMoved ? Given.State([MovedFrom(Members[0]), .. Members[1..]]) : state,
        };

        var result = addresses.Shown(view, hash: 0).View;
        Assert.Equal(view.State.Members.Keys, result.State.Members.Keys);
        Assert.Equal(shown, string.Join(' ', result.State.Members.Keys.Where(result.IsHealthy)));
        Assert.All(Members, member => Assert.Equal(
            result.IsHealthy(member.Id) ? member.Address.Port : 0, result.AddressOf(member.Id)?.Port));
        int[] asked = hasFormerName ? [3, 4, 9] : [];
        Assert.Equal(asked, addresses.ToAsk(view, [new("h", 1), new("h", 9)], Members[0].Address).Select(address => address.Port));
    }

    [Fact]
    public void A_new_clone_shows_the_members_that_have_new_addresses()
    {
        var view = new ClusterView(Members[0].Id, Given.State(Members).WithRing(8), []);
        var addresses = new SavedAddresses(_ => false, _ => false)
        {
            HasFormerName = true,
            Saved = Given.State([.. Members[..3].Select(MovedFrom), Members[3]]),
        };

        Assert.Equal([Members[3].Id], addresses.Shown(view, hash: 0).View.Unreachable);
    }

    private static Member MovedFrom(Member member) => Given.Member(member.Id, new NodeAddress("original", member.Address.Port));
}
