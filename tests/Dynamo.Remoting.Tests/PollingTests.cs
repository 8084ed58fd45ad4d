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
