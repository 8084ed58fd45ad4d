using Dynamo.Core.Measurement;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Measurement;

[Trait("Level", "Gate")]
public sealed class TopSketchTests
{
    private static readonly StorageKey Hot = StorageKey.Of("hot"), Large = StorageKey.Of("large");

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_key_with_one_percent_of_the_requests_leads_a_million_others(int seed, bool isPeriodic)
    {
        var (top, random) = (new TopSketch(), new Random(seed));
        for (var i = 0; i < 1_000_000; i++)
        {
            var (now, size) = (TimeSpan.FromMicroseconds(60L * i), random.Next(1000));
            var isHot = (isPeriodic ? i % 100 : random.Next(100)) == 0;
            top.AddRequest(isHot ? Hot : StorageKey.Of($"{i}"), size, size, siblings: 1, now);
            if (i == 123_456) top.AddRequest(Large, bytes: 1, recordBytes: 2000, siblings: 3, now);
        }
        var lists = top.Read(TimeSpan.FromMinutes(1));
        Assert.Equal((Hot, Hot), (lists.Requests[0].Item, lists.Bytes[0].Item));
        Assert.InRange(lists.Requests[0].Value, 7500, 12_500);
        Assert.InRange(Assert.Single(lists.Buckets).Value, 950_000, 1_050_000);
        Assert.Equal((new(Large, 2000), new(Large, 3)), (lists.Sizes[0], Assert.Single(lists.Siblings)));
    }

    [Fact]
    public void Few_requests_are_counted_exactly_and_forgotten_after_a_minute()
    {
        var top = new TopSketch();
        for (var second = 0; second < 200; second++) top.AddRequest(Hot, 1, 1, 1, TimeSpan.FromSeconds(second));
        Assert.Equal(60, top.Read(TimeSpan.FromSeconds(200)).Requests[0].Value);
        Assert.Empty(top.Read(TimeSpan.FromSeconds(260)).Requests);
    }

    [Fact]
    public void A_ranking_stays_bounded_and_finds_an_item_that_becomes_frequent_late()
    {
        var ranking = new Ranking<int>(capacity: 16);
        for (var i = 0; i < 10_000; i++)
        {
            ranking.Add(i > 5000 && i % 3 == 0 ? -1 : i, 1);
            Assert.InRange(ranking.Items.Count(), 1, 16);
        }
        Assert.Equal(-1, ranking.Items.MaxBy(row => row.Value).Item);
    }
}
