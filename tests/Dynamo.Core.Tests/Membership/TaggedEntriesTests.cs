using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Membership;

public sealed class TaggedEntriesTests
{
    private const EntryTag Unknown = (EntryTag)1000;
    private static readonly ClusterState Raised = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V080));

    [Fact]
    public void Merging_is_commutative_associative_and_idempotent()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var (a, b, c) = (Some(), Some(), Some());
            Assert.Equal(a.Merge(b).ToBytes(), b.Merge(a).ToBytes());
            Assert.Equal(a.Merge(b).Merge(c).ToBytes(), a.Merge(b.Merge(c)).ToBytes());
            Assert.Same(a, a.Merge(a));
        }

        TaggedEntries Some() => Enumerable.Range(0, 4).Aggregate(TaggedEntries.Empty, (entries, _) => entries.With(
            (EntryTag)random.Next(2), $"{random.Next(2)}", new(random.Next(3), random.GetItems<byte>([0, 1], random.Next(3)))));
    }

    [Fact]
    public void An_entry_of_a_later_release_is_relayed_and_leaves_the_hash_of_clients_alone()
    {
        var later = Raised.With(TaggedEntries.Empty.With(Unknown, "a", new(3, new byte[] { 9 })));
        var to = new ByteWriter();
        SectionCodec.WriteTrailer(to, GossipDigest.Difference(later, GossipDigest.MarksOf(Raised)));
        Assert.Equal("0000000000000001e8070161030109", Convert.ToHexStringLower(to.Written));

        var from = new ByteReader(to.ToArray());
        Assert.Equal(later, Raised.Merge(SectionCodec.ReadTrailerInto(ClusterState.Empty, ref from)));
        Assert.NotEqual(later, Raised);
        Assert.Equal(GossipDigest.HashOf(Raised), GossipDigest.HashOf(later));
    }
}
