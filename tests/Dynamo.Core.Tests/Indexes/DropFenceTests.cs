using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Indexes;

public sealed class DropFenceTests
{
    private static readonly HashRing Ring = new(1, [[new("a"), new("b"), new("c")], [new("c"), new("d"), new("e")]]);

    [Theory]
    [InlineData(3, "", null)]
    [InlineData(3, "c", null)]
    [InlineData(3, "a e", null)]
    [InlineData(3, "d e", 1)]
    [InlineData(3, "a c", 0)]
    [InlineData(1, "b d e", null)]
    [InlineData(1, "c", 1)]
    public void A_drop_needs_a_fenced_majority_in_each_partition(int n, string unfenced, int? partition)
    {
        var nodes = unfenced.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => new NodeId(name));

        Assert.Equal(partition, IndexBucket.UnfencedPartition(Ring, n, nodes.ToHashSet()));
    }
}
