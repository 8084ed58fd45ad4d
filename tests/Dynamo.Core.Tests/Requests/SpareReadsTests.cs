using Dynamo.Core.Requests;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Requests;

public sealed class SpareReadsTests
{
    private readonly SpareReads _spares = new();

    [Theory]
    [InlineData(0.1, 3, 5)]
    [InlineData(10, 9, 16)]
    [InlineData(400, 24, 26)]
    public void The_delay_follows_the_latency_within_bounds(double usualMs, int inTimeMs, int lateMs)
    {
        for (var i = 0; i < 2000; i++) _spares.Answered(Ms(usualMs));
        Assert.False(_spares.IsLate(Ms(inTimeMs)));
        Assert.True(_spares.IsLate(Ms(lateMs)));
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(500, 250)]
    public void At_most_ten_gets_a_second_and_one_in_four_ask_all_replicas(int apartMs, int full) =>
        Assert.Equal(full, Enumerable.Range(0, 1000).Count(i => _spares.TakeFullRead(Ms(i * apartMs))));

    [Fact]
    public void A_late_node_is_avoided_for_a_second()
    {
        var (late, other) = (new NodeId("n2"), new NodeId("n3"));
        _spares.Avoid(late, Ms(0));
        _spares.TakeFullRead(Ms(900));
        Assert.True(_spares.RankOf(late) > _spares.RankOf(other));
        for (var i = 0; i < 4; i++) _spares.TakeFullRead(Ms(1000));
        Assert.Equal(_spares.RankOf(other), _spares.RankOf(late));
    }

    private static TimeSpan Ms(double ms) => TimeSpan.FromMilliseconds(ms);
}
