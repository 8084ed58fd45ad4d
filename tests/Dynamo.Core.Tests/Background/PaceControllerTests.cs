using Dynamo.Core.Background;

namespace Dynamo.Core.Tests.Background;

/// <summary>Section 6.5 of the paper: background work takes what the foreground leaves.</summary>
public class PaceControllerTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly WorkLimits Limits = new(Share: 0.1, BusyPause: 50 * Pause);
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

    [Theory]
    [InlineData(1, 1, 1, true)]
    [InlineData(0, 1, 1, false)]
    [InlineData(1, 0.4, 1, false)]
    [InlineData(1, 1, 0.1, false)]
    public void A_pause_is_notable_after_a_large_step_among_requests_that_leave_no_processor(double p99Ms, double crowding, double size, bool isNotable) =>
        Assert.Equal(isNotable ? Limits.BusyPause : null, new Pace(1, p99Ms, crowding).NotablePause(new WorkStep(Pause, size), Limits));

    [Fact]
    public void A_pace_that_was_read_does_not_change()
    {
        var before = _controller.Pace;
        Pass(requestMs: 100);
        Assert.Equal(Pace.Full, before);
        Assert.NotEqual(before, _controller.Pace);
    }

    [Fact]
    public void Work_that_moves_much_data_takes_its_share_of_the_time_while_there_are_requests()
    {
        Assert.Equal(TimeSpan.Zero, _controller.Pace.Rest(Step(Pause), Limits));
        Pass(requestMs: 1);
        Assert.Equal(9 * Pause, _controller.Pace.Rest(Step(Pause), Limits));
        Assert.Equal(TimeSpan.Zero, _controller.Pace.Rest(Step(Pause), Limits with { Share = 1 }));
        Assert.Equal(TimeSpan.FromSeconds(10), _controller.Pace.Rest(Step(100 * Pause), Limits));
        Pass(requestMs: 100);
        Assert.Equal(18 * Pause, _controller.Pace.Rest(Step(Pause), Limits));
    }

    [Fact]
    public void Its_pauses_are_as_in_the_settings_or_longer_but_never_so_long_that_it_hardly_goes_on()
    {
        Assert.Equal(Pause, _controller.Pace.PauseAfter(Step(Pause / 2), Limits, Pause));
        Pass(requestMs: 1);
        Assert.Equal(4.5 * Pause, _controller.Pace.PauseAfter(Step(Pause / 2), Limits, Pause));
        Assert.Equal(Pause, _controller.Pace.PauseAfter(Step(Pause / 20), Limits, Pause));
        Assert.Equal(8 * Pause, _controller.Pace.PauseAfter(Step(100 * Pause), Limits, Pause));
        Pass(requestMs: 100);
        Assert.Equal(2 * Pause, _controller.Pace.PauseAfter(Step(Pause / 20), Limits, Pause));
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

    [Fact]
    public void Without_a_spare_processor_it_pauses_by_the_size_of_each_step()
    {
        Pass(requestMs: 1, idle: 0);
        Assert.Equal(50 * Pause, _controller.Pace.Rest(Step(Pause), Limits));
        Assert.Equal(50 * Pause, _controller.Pace.PauseAfter(Step(Pause, size: 3), Limits, Pause));
        Assert.Equal(25 * Pause, _controller.Pace.Rest(Step(Pause, size: 0.5), Limits));
        Assert.Equal(9 * Pause, _controller.Pace.Rest(Step(Pause, size: 0), Limits));
    }

    [Fact]
    public void Busy_processors_do_not_slow_it_while_there_are_no_requests()
    {
        var pace = _controller.Tick(new IdleProcessors(0, 2));
        Assert.Equal((TimeSpan.Zero, Pause), (pace.Rest(Step(Pause), Limits), pace.PauseAfter(Step(Pause), Limits, Pause)));
    }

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
        Assert.Equal(intervals * Pause, _controller.Pace.PauseAfterExchange(walked, Limits, Pause));
    }

    [Fact]
    public void Exchanges_keep_their_interval_without_requests_or_without_a_busy_pause()
    {
        Assert.Equal(Pause, _controller.Tick(new IdleProcessors(0, 2)).PauseAfterExchange(walked: 1, Limits, Pause));
        Pass(requestMs: 1, idle: 0);
        Assert.Equal(Pause, _controller.Pace.PauseAfterExchange(walked: 1, Limits with { BusyPause = TimeSpan.Zero }, Pause));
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

    private static WorkStep Step(TimeSpan took, double size = 1) => new(took, size);

    private void Pass(int requestMs, double idle = 2)
    {
        for (var i = 0; i < 100; i++) _controller.Record(TimeSpan.FromMilliseconds(requestMs));
        _controller.Tick(new IdleProcessors(idle, 2));
    }
}
