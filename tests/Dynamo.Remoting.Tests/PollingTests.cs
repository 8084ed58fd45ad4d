namespace Dynamo.Remoting.Tests;

public sealed class PollingTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMicroseconds(50);

    // What Linux gives a thread that never sleeps.
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(3);
    private readonly Polling _polling = new();
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void A_thread_polls_before_each_wait_while_that_finds_messages() => Assert.Equal(1000, PollsOf(waits: 1000, finds: true, Short));

    [Fact]
    public void A_few_polls_in_vain_now_and_then_change_nothing()
    {
        for (var i = 0; i < 100; i++) Assert.Equal((6, 6), (PollsOf(waits: 6, finds: false, Short), PollsOf(waits: 6, finds: true, Short)));
    }

    [Fact]
    public void Where_polls_find_nothing_one_wait_in_64_has_one()
    {
        PollsOf(waits: 1000, finds: false, Short);
        Assert.Equal(10, PollsOf(waits: 640, finds: false, Short));
    }

    [Fact]
    public void A_thread_polls_again_when_messages_follow_each_other_closely_again()
    {
        PollsOf(waits: 1000, finds: false, Short);
        PollsOf(waits: 64, finds: true, Short);
        Assert.Equal(100, PollsOf(waits: 100, finds: true, Short));
    }

    [Fact]
    public void Beside_a_program_that_keeps_the_processor_polls_take_a_thirtieth_of_the_time()
    {
        var began = _now;
        var polls = PollsOf(waits: 1_000_000, finds: true, Slice);
        Assert.InRange(polls * Slice / (_now - began), 0.03, 0.035);
    }

    [Fact]
    public void A_stall_now_and_then_changes_nothing()
    {
        for (var i = 0; i < 100; i++)
        {
            PollsOf(waits: 1, finds: true, Slice);
            Assert.Equal(2000, PollsOf(waits: 2000, finds: true, Short));
        }
    }

    [Fact]
    public void A_thread_that_stood_still_for_an_hour_polls_again_within_two_seconds()
    {
        PollsOf(waits: 1, finds: true, TimeSpan.FromHours(1));
        Assert.False(_polling.Begins(_now));
        Assert.True(_polling.Begins(_now + TimeSpan.FromSeconds(2)));
    }

    [Theory]
    [InlineData(0, 150, 150)]
    [InlineData(15, 150, 150)]
    [InlineData(50, 58, 62)]
    [InlineData(5000, 30, 30)]
    public void The_longer_its_turns_the_shorter_a_thread_polls(int microseconds, int least, int most)
    {
        Work(turns: 200, TimeSpan.FromMicroseconds(microseconds));
        Assert.InRange(_polling.Tries, least, most);
    }

    [Fact]
    public void One_long_turn_among_lone_requests_leaves_polls_long()
    {
        Work(turns: 200, TimeSpan.FromMicroseconds(10));
        Work(turns: 1, TimeSpan.FromSeconds(1));
        Assert.InRange(_polling.Tries, 120, 150);
    }

    private void Work(int turns, TimeSpan each)
    {
        for (var i = 0; i < turns; i++) _polling.Worked(each);
    }

    private int PollsOf(int waits, bool finds, TimeSpan aPollTakes)
    {
        var polls = 0;
        for (var i = 0; i < waits; i++)
        {
            if (!_polling.Begins(_now))
            {
                _now += Short;
                continue;
            }
            _polling.Ended(finds, _now, _now + aPollTakes);
            _now += aPollTakes;
            polls++;
        }
        return polls;
    }
}
