using Dynamo.Core.Background;

namespace Dynamo.Core.Tests.Background;

/// <summary>Section 6.5 of the paper: background work takes what the foreground leaves.</summary>
public class PaceControllerTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly PaceController _controller = new(TimeSpan.FromMilliseconds(50));

    [Fact]
    public void Without_requests_background_work_has_its_full_pace()
    {
        _controller.Tick(IdleProcessors.Spare);
        Assert.Equal(Pace.Full, _controller.Pace);
        Assert.Equal(Pause, _controller.Pace.Stretch(Pause));
    }

    [Fact]
    public void Slow_requests_halve_its_share_down_to_an_eighth_and_quick_ones_bring_it_back()
    {
        foreach (var share in new[] { 1.0 / 2, 1.0 / 4, 1.0 / 8, 1.0 / 8 })
        {
            Pass(requestMs: 100);
            Assert.Equal(share, _controller.Pace.Share);
            Assert.Equal(Pause / share, _controller.Pace.Stretch(Pause));
        }
        Assert.InRange(_controller.Pace.P99Ms, 100, 145);
        // The slow ones count for as long as they are in the window.
        for (var i = 0; i < 30; i++) Pass(requestMs: 1);
        Assert.Equal(1, _controller.Pace.Share);
    }

    [Fact]
    public void A_pace_that_was_read_does_not_change()
    {
        var before = _controller.Pace;
        Pass(requestMs: 100);
        Assert.Equal(Pace.Full, before);
        Assert.NotEqual(before, _controller.Pace);
    }

    [Theory]
    [InlineData(1, 0, 1, 1)]
    [InlineData(1, 5, 0, 1)]
    [InlineData(1, 5, 0.5, 0.5)]
    [InlineData(0.25, 90, 0, 0.25)]
    [InlineData(0.125, 90, 1, 0.125)]
    public void Bulk_moves_yield_to_requests_down_to_an_eighth(double share, double p99Ms, double crowding, double expected) =>
        Assert.Equal(expected, new Pace(share, p99Ms, crowding).MoveShare);

    [Fact]
    public void A_raised_rate_pays_off_the_debt_of_the_old_one()
    {
        var (throttle, now) = (new MoveThrottle(), TimeSpan.FromHours(1));
        Assert.InRange(throttle.Charge(1, 4 << 20, 64 << 10, now).TotalSeconds, 63, 64);
        Assert.InRange(throttle.Charge(1, 4 << 20, 100 << 20, now).TotalSeconds, 0.07, 0.08);
    }

    [Fact]
    public void Moves_share_one_rate_and_small_records_count_512_bytes()
    {
        var (throttle, now) = (new MoveThrottle(), TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.FromSeconds(0.9), throttle.Charge(records: 1, bytes: 1024, bytesPerSecond: 1024, now));
        Assert.Equal(TimeSpan.FromSeconds(2.9), throttle.Charge(records: 4, bytes: 40, bytesPerSecond: 1024, now));
        Assert.Equal(TimeSpan.Zero, throttle.Charge(records: 0, bytes: 0, bytesPerSecond: 1024, now));
    }

    [Theory]
    [InlineData(0, 2, 1)]
    [InlineData(1, 2, 1)]
    [InlineData(1.25, 2, 0.5)]
    [InlineData(1.5, 2, 0)]
    [InlineData(1, 64, 1)]
    [InlineData(3, 64, 0)]
    [InlineData(0.5, 1, 1)]
    [InlineData(0.75, 1, 0)]
    public void Requests_are_crowded_unless_more_than_one_processor_is_idle(double idle, int all, double crowding) =>
        Assert.Equal(crowding, _controller.Tick(new IdleProcessors(idle, all)).Crowding);

    [Theory]
    [InlineData(1, 0, 1, 5)]
    [InlineData(1, 0, 16, 5)]
    [InlineData(1, 0, 0.25, 2)]
    [InlineData(1, 0, 0, 1)]
    [InlineData(1, 1.25, 1, 3)]
    [InlineData(1, 2, 1, 1)]
    [InlineData(1000, 2, 1, 2)]
    [InlineData(1000, 0, 1, 5)]
    public void Exchanges_that_walk_many_trees_are_rarer_without_a_spare_processor(int requestMs, double idle, double walked, int intervals)
    {
        Pass(requestMs, idle);
        Assert.Equal(intervals * Pause, _controller.Pace.PauseAfterExchange(walked, Pause));
    }

    [Fact]
    public void Exchanges_keep_their_interval_without_requests()
    {
        Assert.Equal(Pause, _controller.Tick(new IdleProcessors(0, 2)).PauseAfterExchange(walked: 1, Pause));
    }

    [Fact]
    public void A_busy_second_counts_for_ten()
    {
        Pass(requestMs: 1, idle: 0);
        for (var i = 0; i < 9; i++) Pass(requestMs: 1);
        Assert.Equal(0.1, _controller.Pace.Crowding);
        Pass(requestMs: 1);
        Assert.Equal(0, _controller.Pace.Crowding);
    }

    private void Pass(int requestMs, double idle = 2)
    {
        for (var i = 0; i < 100; i++) _controller.Record(TimeSpan.FromMilliseconds(requestMs));
        _controller.Tick(new IdleProcessors(idle, 2));
    }
}
