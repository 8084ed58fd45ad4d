using Dynamo.Core.Requests;

namespace Dynamo.Core.Tests.Requests;

public sealed class BulkheadTests
{
    private const int Usual = 8;
    private const string Party = "app";
    private static readonly TimeSpan Start = TimeSpan.FromHours(1), Target = TimeSpan.FromMilliseconds(500);
    private readonly Bulkhead<string> _slots = new(Usual, max: 1000, Target);

    [Fact]
    public void Stuck_requests_that_wait_for_a_slow_node_lower_only_their_own_limit()
    {
        Begin(Usual, waitsForSlowNode: true);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(waitsForSlowNode: true));
        Assert.True(_slots.LimitOf(waitsForSlowNode: false) >= Usual);
        Assert.False(_slots.Admits(Party, waitsForSlowNode: true));
        Assert.True(_slots.Admits(Party, waitsForSlowNode: false));
    }

    [Fact]
    public void Stuck_ordinary_requests_lower_both_limits_but_take_no_slot_of_the_others()
    {
        Begin(Usual, waitsForSlowNode: false);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(waitsForSlowNode: true));
        Assert.Equal(Usual / 2, _slots.LimitOf(waitsForSlowNode: false));
        Assert.True(_slots.Admits(Party, waitsForSlowNode: true));
    }

    [Fact]
    public void A_prompt_ordinary_request_makes_room_for_one_that_waits_for_a_slow_node()
    {
        Begin(Usual, waitsForSlowNode: true);

        Begin(1, waitsForSlowNode: false);
        _slots.Ended(Party, waitsForSlowNode: false, Start, isRefused: false);

        Assert.True(_slots.Admits(Party, waitsForSlowNode: true));
        Assert.Equal(Usual, _slots.InFlight);
    }

    private void Begin(int requests, bool waitsForSlowNode)
    {
        for (var i = 0; i < requests; i++) _slots.Began(Party, waitsForSlowNode, Start);
    }
}
