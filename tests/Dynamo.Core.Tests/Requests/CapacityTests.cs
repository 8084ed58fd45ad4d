using Dynamo.Core.Requests;

namespace Dynamo.Core.Tests.Requests;

/// <summary>A limit on the requests of a server that answers so many a second, one after the other.</summary>
public sealed class CapacityTests
{
    private const int Least = 16;
    private const int Usual = 200;
    private static readonly TimeSpan Target = TimeSpan.FromMilliseconds(500);
    private readonly Capacity _capacity = new(Least, Usual, max: 1000, Target);
    private readonly Queue<TimeSpan> _open = [];
    private TimeSpan _now = TimeSpan.FromHours(1);
    private double _due;

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    public void Under_overload_requests_wait_for_about_the_target_at_most(int answered)
    {
        Run(seconds: 20, asked: 5 * answered, answered);
        Assert.InRange(_capacity.InFlight, 0.1 * answered, 1.2 * answered * Target.TotalSeconds);
    }

    [Fact]
    public void Soon_after_an_overload_the_limit_is_as_before()
    {
        Run(seconds: 20, asked: 500, answered: 100);
        Assert.InRange(_capacity.Limit, Least, Usual / 2);
        Run(seconds: 5, asked: 50, answered: 100);
        Assert.Equal(Usual, _capacity.Limit);
    }

    [Fact]
    public void While_many_requests_are_fast_the_limit_rises_to_its_maximum_and_falls_again_when_it_is_not_used()
    {
        Run(seconds: 5, asked: 20_000, answered: 10_000);
        Assert.Equal(1000, _capacity.Limit);
        Run(seconds: 5, asked: 10, answered: 10_000);
        Assert.Equal(Usual, _capacity.Limit);
    }

    // A disk that stands still for two seconds.
    [Fact]
    public void A_few_requests_that_take_long_do_not_lower_the_limit()
    {
        Run(seconds: 2, asked: 40, answered: 0);
        Assert.Equal(80, _capacity.InFlight);
        Assert.Equal(Usual, _capacity.Limit);
    }

    // Of five requests, two in a row go to a node that does not respond. Each request is alone in its cohort.
    [Fact]
    public void A_minority_of_stuck_requests_does_not_lower_the_limit()
    {
        var client = new Capacity(least: 1, usual: 8, max: 1000, Target);
        for (var request = 0; request < 60; request++, Pass(client))
        {
            Assert.True(client.InFlight < client.Limit, $"request {request} finds no slot");
            if (request % 5 < 2) client.Began(_now);
            else Answer(client, 1);
        }
    }

    [Fact]
    public void Refused_requests_say_nothing_about_the_time_that_others_take()
    {
        for (var step = 0; step < 100; step++)
        {
            for (var i = 0; i < Usual; i++) _capacity.Began(_now);
            for (var i = 0; i < Usual; i++) _capacity.Ended(_now, isAnswered: false);
            _now += TimeSpan.FromMilliseconds(50);
            _capacity.Tick(_now);
        }
        Assert.Equal((0, Usual), (_capacity.InFlight, _capacity.Limit));
    }

    [Fact]
    public void A_refused_request_halves_the_limit_and_others_of_the_same_time_do_not_halve_it_again()
    {
        for (var i = 0; i < 10; i++) _capacity.Began(_now);
        _capacity.Tick(_now);
        for (var i = 0; i < 10; i++) _capacity.Refused(_now);
        Assert.Equal((0, Usual / 2), (_capacity.InFlight, _capacity.Limit));
    }

    [Fact]
    public void Of_two_that_share_a_server_the_one_with_the_lower_limit_catches_up()
    {
        var (low, high) = (new Capacity(1, 8, 1000, Target), new Capacity(1, 8, 1000, Target));
        // The first was refused often, the other rose alone.
        for (var i = 0; i < 3; i++, Pass(low, high)) Refuse(low);
        Answer(high, 200);
        Assert.InRange(low.Limit, 1, high.Limit / 10);
        for (var i = 0; i < 12; i++)
        {
            for (var step = 0; step < 40; step++, Pass(low, high))
            {
                Answer(low, low.Limit);
                Answer(high, high.Limit);
            }
            Refuse(low);
            Refuse(high);
            Pass(low, high);
        }
        Assert.InRange(low.Limit, high.Limit / 2, high.Limit * 2);
    }

    private void Refuse(Capacity capacity)
    {
        capacity.Began(_now);
        capacity.Refused(_now);
    }

    private void Answer(Capacity capacity, int requests)
    {
        for (var i = 0; i < requests; i++) capacity.Began(_now);
        for (var i = 0; i < requests; i++) capacity.Ended(_now, isAnswered: true);
    }

    private void Pass(params Capacity[] capacities)
    {
        _now += TimeSpan.FromMilliseconds(50);
        foreach (var capacity in capacities) capacity.Tick(_now);
    }

    private void Run(int seconds, int asked, int answered)
    {
        for (var ms = 0; ms < 1000 * seconds; ms++)
        {
            _now += TimeSpan.FromMilliseconds(1);
            for (_due += asked / 1000.0; _due >= 1; _due--)
            {
                if (_capacity.InFlight >= _capacity.Limit) continue;
                _capacity.Began(_now);
                _open.Enqueue(_now);
            }
            var done = (answered * (ms + 1L) / 1000) - (answered * (long)ms / 1000);
            for (; done > 0 && _open.TryDequeue(out var began); done--) _capacity.Ended(began, isAnswered: true);
            if (ms % 50 == 0) _capacity.Tick(_now);
        }
    }
}
