using Dynamo.Core.Clocks;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Clocks;

public sealed class ClusterClockTests
{
    private const long Hour = 3_600_000;
    private static readonly TimeSpan MaxSkew = TimeSpan.FromMilliseconds(500);

    /// <param name="readings">In order: node (a is this one) and the hours by which its clock is ahead.</param>
    [Theory]
    [InlineData(1, "a0 a1", 1, 1, true)] // a one-node cluster follows its clock
    [InlineData(null, "a1", 1, 1, false)]
    [InlineData(3, "a1", 1, 1, false)]
    [InlineData(3, "a1 b0", 0, 1, false)]
    [InlineData(3, "a-1 b0", -1, 0, false)]
    [InlineData(3, "a1 b0 c0", 0, 0, true)]
    [InlineData(3, "a0 b0", 0, 0, true)]
    [InlineData(4, "a0 b0", 0, 0, false)]
    [InlineData(4, "a0 b0 c0 d-1", 0, 0, true)]
    [InlineData(3, "a0 b0 c0 a1", 0, 0, false)]
    [InlineData(2, "a0 b0 a-1 b0", 0, 0, false)]
    [InlineData(2, "a0 b0 b1", 0, 0, false)]
    [InlineData(5, "a0 b0 c0 d0 e0 a1 b1", 1, 1, false)] // this machine was suspended for an hour
    public void One_wrong_clock_does_not_move_the_time(int? members, string readings, int min, int max, bool buries)
    {
        var clock = new ClusterClock(new NodeId("a"), MaxSkew);
        foreach (var reading in readings.Split(' '))
        {
            clock.Measured(new NodeId(reading[..1]), int.Parse(reading[1..]) * Hour);
            clock.Estimate(members);
        }
        var time = clock.Estimate(members);
        Assert.Equal((min * Hour, max * Hour), (time.NowMs(TimeSpan.Zero), time.TtlStartMs(TimeSpan.Zero)));
        Assert.Equal(buries ? (min * Hour) - 500 : null, time.BurialCutoffMs(TimeSpan.Zero, MaxSkew));
    }

    [Fact]
    public void An_announced_clock_widens_the_bounds_and_confirms_nothing()
    {
        var clock = new ClusterClock(new NodeId("a"), MaxSkew);
        clock.Measured(new NodeId("a"), Hour);
        clock.Announced(new NodeId("b"), 0);
        clock.Announced(new NodeId("c"), 0);
        Assert.Equal(new ClusterTime(0, Hour, IsConfirmed: false), clock.Estimate(3));
    }
}
