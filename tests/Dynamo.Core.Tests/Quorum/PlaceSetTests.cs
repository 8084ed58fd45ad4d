using Dynamo.Core.Quorum;

namespace Dynamo.Core.Tests.Quorum;

public sealed class PlaceSetTests
{
    private const int LastPlace = RequestQuorum.MaxParticipants - 1;

    [Fact]
    public void The_default_set_is_empty()
    {
        PlaceSet set = default;
        Assert.True(set.IsEmpty);
        Assert.Empty(Listed(set));
    }

    [Fact]
    public void Places_are_listed_once_each_in_ascending_order()
    {
        var set = SetOf(LastPlace, 5, 32, 5);
        Assert.Equal([5, 32, LastPlace], Listed(set));
        Assert.Equal(3, set.Count);
        Assert.Equal(5, set.Min);
        Assert.Equal("{5, 32, 63}", set.ToString());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(LastPlace)]
    [InlineData(RequestQuorum.MaxParticipants)]
    public void Below_holds_the_first_places(int count) =>
        Assert.Equal(Enumerable.Range(0, count), Listed(PlaceSet.Below(count)));

    [Fact]
    public void A_set_contains_a_place_until_it_is_removed()
    {
        var set = SetOf(0, LastPlace);
        Assert.True(set.Contains(LastPlace));
        Assert.False(set.Contains(31));
        Assert.Equal(SetOf(0), set.Without(LastPlace));
        Assert.Equal(set, set.Without(31));
    }

    [Fact]
    public void Sets_combine()
    {
        var left = SetOf(0, 1);
        var right = SetOf(1, 2);
        Assert.Equal(SetOf(0, 1, 2), left.Union(right));
        Assert.Equal(SetOf(1), left.Intersect(right));
        Assert.Equal(SetOf(0), left.Except(right));
        Assert.True(left.Overlaps(right));
        Assert.False(left.Overlaps(SetOf(2)));
    }

    [Fact]
    public void A_loop_allocates_nothing()
    {
        CountByLoop(PlaceSet.All);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var count = CountByLoop(PlaceSet.All);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(RequestQuorum.MaxParticipants, count);
    }

    private static PlaceSet SetOf(params int[] places) =>
        places.Aggregate(PlaceSet.Empty, (set, place) => set.With(place));

    private static List<int> Listed(PlaceSet set) => [.. set];

    private static int CountByLoop(PlaceSet set)
    {
        var count = 0;
        foreach (var _ in set) count++;
        return count;
    }
}
