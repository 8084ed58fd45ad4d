using Dynamo.Core.Requests;

namespace Dynamo.Core.Tests.Requests;

public sealed class BulkheadTests
{
    private const int Usual = 8;
    private const string Party = "app", Slow = "n1", Healthy = "n2";
    private static readonly TimeSpan Start = TimeSpan.FromHours(1), Target = TimeSpan.FromMilliseconds(500);
    private readonly Bulkhead<string> _slots = new(Usual, max: 1000, Target);

    [Fact]
    public void Stuck_requests_that_wait_for_a_slow_node_lower_only_their_own_limit()
    {
        Begin(Usual, Slow);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(Slow));
        Assert.True(_slots.LimitOf(awaited: null) >= Usual);
        Assert.False(_slots.Admits(Party, Slow));
        Assert.True(_slots.Admits(Party, awaited: null));
    }

    [Fact]
    public void Stuck_ordinary_requests_lower_both_limits_but_take_no_slot_of_the_others()
    {
        Begin(Usual, awaited: null);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(Slow));
        Assert.Equal(Usual / 2, _slots.LimitOf(awaited: null));
        Assert.True(_slots.Admits(Party, Slow));
    }

    [Fact]
    public void A_prompt_ordinary_request_makes_room_for_one_that_waits_for_a_slow_node()
    {
        Begin(Usual, Slow);

        Begin(1, awaited: null);
        _slots.Ended(Party, awaited: null, Start, isRefused: false);

        Assert.True(_slots.Admits(Party, Slow));
        Assert.Equal(Usual, _slots.InFlight);
    }

    [Fact]
    public void Requests_that_wait_for_one_node_take_no_slot_of_those_that_wait_for_another()
    {
        Begin(Usual, Slow);
        Begin(Usual - 1, Healthy);

        Assert.False(_slots.Admits(Party, Slow));
        Assert.True(_slots.Admits(Party, Healthy));
    }

    [Fact]
    public void Once_the_waiters_have_the_maximum_only_a_node_without_any_gets_one()
    {
        var slots = new Bulkhead<string>(usual: 2, max: 2, Target);
        slots.Began(Party, Slow, Start);
        slots.Began(Party, Slow, Start);
        Assert.True(slots.Admits(Party, Healthy));

        slots.Began(Party, Healthy, Start);

        Assert.False(slots.Admits(Party, Healthy));
    }

    private void Begin(int requests, string? awaited)
    {
        for (var i = 0; i < requests; i++) _slots.Began(Party, awaited, Start);
    }
}
