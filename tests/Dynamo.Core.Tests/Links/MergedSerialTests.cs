using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Links;

public sealed class MergedSerialTests
{
    [Fact]
    public void A_copy_from_before_the_first_serial_is_admitted_after_a_merge()
    {
        var site = new Datacenter(1, LinkStatus.Active, "east", new(1, []));
        var copy = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V080, 1))
            .With(LinkState.Empty.With("east", site).With("west", site));
        var west = SiteSerial.Admit(copy, "east", pair: 2, number: 5, floor: 5)!;
        var merged = SiteSerial.Merge(copy, "east", nowMs: 1000);

        Assert.Equal((false, true), (IsAdmitted(copy), IsAdmitted(merged)));
        // A peer of an older release never confirms the number.
        var later = Enumerable.Range(0, 20).Aggregate(merged, (state, _) => state.With(new RollCalls(state).Begin()));
        Assert.True(SiteSerial.MayReap(later, "east")("b"));

        bool IsAdmitted(ClusterState east) =>
            SiteSerial.Admit(west, "east", pair: 2, SiteSerial.Of(east, "east", "west").Number, floor: 0) is not null;
    }
}
