using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Indexes;

public sealed class FormerNamesTests
{
    private static readonly ClusterState Founded = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0130, 1));

    [Fact]
    public void The_entries_of_all_former_names_are_dead_but_not_those_of_the_present_one()
    {
        var state = FormerNames.Track(FormerNames.Track(Founded, "north", former: "east"), "west", former: "north");

        Assert.Equal(["indexes.east", "indexes.north"], FormerNames.DeadBuckets(state, "west"));
        Assert.Equal(["indexes.north"], FormerNames.DeadBuckets(state, "east"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_site_with_the_former_name_keeps_its_entries_also_after_it_is_unlinked(bool isLinked)
    {
        var namesake = new Datacenter(1, isLinked ? LinkStatus.Active : LinkStatus.Unlinked, "east", new(1, []));

        var state = FormerNames.Track(Founded, "west", former: "east").With(LinkState.Empty.With("east", namesake));

        Assert.Empty(FormerNames.DeadBuckets(state, "west"));
    }

    [Fact]
    public void Only_a_return_to_a_former_name_changes_the_origin_of_its_indexes_and_each_return_does()
    {
        var state = Founded;
        for (var round = 0; round < 2; round++)
        {
            var origin = IndexBucket.OriginOf(state, "indexes.east");
            state = FormerNames.Track(state, "north", former: "east");
            Assert.Equal(origin, IndexBucket.OriginOf(state, "indexes.east"));

            state = FormerNames.Track(state, "east", former: "north");
            Assert.NotEqual(origin, IndexBucket.OriginOf(state, "indexes.east"));
            Assert.Same(state, FormerNames.Track(state, "east", former: "north"));
        }
    }
}
