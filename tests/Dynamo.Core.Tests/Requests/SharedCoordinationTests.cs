using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Requests;

/// <summary>Which puts n1 may coordinate together. Rings have two partitions, and digits name the owners of each.</summary>
public sealed class SharedCoordinationTests
{
    [Theory]
    [InlineData("123 312", "", 3, true)]
    [InlineData("123 124", "", 3, false)]
    [InlineData("123 132", "", 2, false)]
    [InlineData("123 312", "124 412", 3, true)]
    [InlineData("123 312", "124 312", 3, false)]
    [InlineData("123 312", "124 512", 3, false)]
    [InlineData("123 213", "124 412", 2, false)]
    public void Puts_go_alike_if_they_have_the_same_participants_and_coming_owners(string ring, string movesTo, int n, bool areAlike)
    {
        var view = ViewOf(ring, movesTo);
        Assert.Equal((areAlike, areAlike), (SharedCoordination.GoAlike(0, 1, n, view), SharedCoordination.GoAlike(1, 0, n, view)));
    }

    [Fact]
    public void Only_puts_with_siblings_that_this_node_mints_for_primaries_begin_together()
    {
        var view = ViewOf("213 234", "");
        Assert.True(SharedCoordination.MayBegin(0, BucketOptions.Default, view));
        Assert.False(SharedCoordination.MayBegin(1, BucketOptions.Default, view));
        Assert.False(SharedCoordination.MayBegin(0, BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins }, view));
        Assert.False(SharedCoordination.MayBegin(0, BucketOptions.Default, view with { Unreachable = [new NodeId("n2")] }));
    }

    [Fact]
    public void A_refusal_or_a_warning_is_a_matter_of_one_put()
    {
        var (apple, pear) = (Notation.Set("apple"), Notation.Set("pear"));
        Applied Taken(VersionSet set, Dot? dot) => new(new RecordKey(StorageKey.Of("k")), Record.None, new Record(0, set), dot);
        var (lone, crowded, strict) = (Taken(apple, apple.LoneDot), Taken(apple.Merge(pear), pear.LoneDot), BucketOptions.Default with { WarnSiblings = 1 });

        Assert.True(SharedCoordination.AreTakenAlike([lone, crowded], BucketOptions.Default));
        Assert.False(SharedCoordination.AreTakenAlike([lone, crowded], strict));
        Assert.False(SharedCoordination.AreTakenAlike([lone, Taken(apple, null)], BucketOptions.Default));
    }

    private static ClusterView ViewOf(string ring, string movesTo)
    {
        var version = RingVersion.Founding(RingOf(1, ring));
        if (movesTo.Length > 0) version = new RingVersion(version.To, RingOf(2, movesTo), planId: 1, version.Standings);
        var view = new Surroundings().View;
        return view with { State = view.State with { Ring = version } };
    }

    private static HashRing RingOf(long epoch, string owners) =>
        new(epoch, [.. owners.Split(' ').Select(digits => digits.Select(digit => new NodeId($"n{digit}")).ToImmutableArray())]);
}
