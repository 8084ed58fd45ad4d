using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Membership;

public sealed class SmallRingTests
{
    [Fact]
    public void A_partition_that_has_moved_to_fewer_than_N_nodes_gets_no_leaving_node_as_a_primary()
    {
        NodeId a = new("a"), b = new("b"), c = new("c"), d = new("d");
        var (from, to) = (new HashRing(1, [[a, c, b], [d, c, a]]), new HashRing(2, [[a, b], [b, a]]));

        var ring = new RingVersion(from, to, planId: 1, ImmutableSortedDictionary<NodeId, MemberStatus>.Empty);

        Assert.Equal((true, false), (ring.IsMoved(0), ring.IsMoved(1)));
        Assert.Equal([a, b], ring.Serving.Primaries(0, 3).ToArray());
        Assert.Equal([d, c, a], ring.Serving.Primaries(1, 3).ToArray());
    }

    [Fact]
    public void A_joining_node_has_received_nothing_until_its_first_partition()
    {
        NodeId a = new("a"), b = new("b"), c = new("c"), spare = new("d");
        var (from, to) = (new HashRing(1, [[a], [a]]), new HashRing(2, [[a, b, c], [b, c, a]]));
        var plan = new RingVersion(from, to, planId: 1, ImmutableSortedDictionary<NodeId, MemberStatus>.Empty);

        var ring = plan.AsOfSmallRing().With(b, 0).KnownBy(c);

        Assert.Equal([c, spare], new[] { a, b, c, spare }.Where(ring.HasReceivedNothing));
    }

    [Fact]
    public void In_a_plan_of_a_small_ring_only_the_nodes_that_have_a_partition_are_its_primaries()
    {
        NodeId a = new("a"), b = new("b"), c = new("c");
        // An earlier plan has moved the second partition.
        var (from, to) = (new HashRing(2, [[a], [a, b, c]]), new HashRing(3, [[b, c], [b, c]]));
        var unmarked = new RingVersion(from, to, planId: 1, ImmutableSortedDictionary<NodeId, MemberStatus>.Empty);

        var ring = unmarked.AsOfSmallRing();
        var bytes = new Core.Wire.ByteReader(ring.Written.ToArray());

        Assert.Equal([a], StateCodec.ReadRing(ref bytes).Serving.Primaries(0, 3).ToArray());
        Assert.Equal([b, c], ring.Serving.Primaries(1, 3).ToArray());
        Assert.Equal([a], ring.With(b, 0).Serving.Primaries(0, 3).ToArray());
        Assert.Equal(unmarked.Merge(ring), ring.Merge(unmarked));
    }
}
