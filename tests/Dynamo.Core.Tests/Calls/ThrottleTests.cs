using Dynamo.Core.Calls;

namespace Dynamo.Core.Tests.Calls;

public sealed class ThrottleTests
{
    private readonly Throttle _throttle = new();
    private readonly Random _random = new(1);
    private TimeSpan _now;

    [Theory]
    [InlineData(100, 100)]
    // All that the nodes take are sent, and as many again.
    [InlineData(1000, 1000)]
    [InlineData(5000, 1000)]
    public void Of_many_requests_about_twice_as_many_are_sent_as_the_nodes_take(int asked, int sent)
    {
        for (var second = 0; second < 10; second++) RunSecond(asked, capacity: 500);
        Assert.InRange(RunSecond(asked, capacity: 500), 0.8 * sent, 1.2 * sent);
    }

    [Fact]
    public void Soon_after_an_overload_all_are_sent()
    {
        for (var second = 0; second < 10; second++) RunSecond(asked: 5000, capacity: 500);
        for (var second = 0; second < 5; second++) RunSecond(asked: 300, capacity: 500);
        Assert.Equal(300, RunSecond(asked: 300, capacity: 500));
    }

    [Fact]
    public void The_first_request_after_an_idle_time_is_sent()
    {
        RunSecond(asked: 5000, capacity: 0);
        Assert.False(_throttle.Admits(chance: 0.5, _now));
        Assert.True(_throttle.Admits(chance: 0.001, _now + TimeSpan.FromSeconds(10)));
    }

    // The requests come at equal intervals, and the nodes take the first ones of each hundredth of a second.
    private int RunSecond(int asked, int capacity)
    {
        var sent = 0;
        for (var part = 0; part < 100; part++)
        {
            var taken = 0;
            for (var i = 0; i < asked / 100; i++)
            {
                _now += TimeSpan.FromSeconds(1.0 / asked);
                var isSent = _throttle.Admits(_random.NextDouble(), _now);
                if (isSent) sent++;
                _throttle.Ended(isOverload: !isSent || taken++ >= capacity / 100, _now);
            }
        }
        return sent;
    }
}
