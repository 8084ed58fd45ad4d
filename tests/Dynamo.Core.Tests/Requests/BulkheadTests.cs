using Dynamo.Core.Requests;

namespace Dynamo.Core.Tests.Requests;

public sealed class BulkheadTests
{
    private const int Usual = 8;
    private const string Party = "app";
    private static readonly TimeSpan Start = TimeSpan.FromHours(1), Target = TimeSpan.FromMilliseconds(500);
    private readonly Bulkhead<string> _slots = new(Usual, max: 1000, Target);

    [Fact]
    public void Stuck_requests_that_need_all_replicas_lower_only_their_own_limit()
    {
        Begin(Usual, needsAllReplicas: true);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(needsAllReplicas: true));
        Assert.True(_slots.LimitOf(needsAllReplicas: false) >= Usual);
        Assert.False(_slots.Admits(Party, needsAllReplicas: true));
        Assert.True(_slots.Admits(Party, needsAllReplicas: false));
    }

    [Fact]
    public void Stuck_ordinary_requests_lower_both_limits_but_take_no_slot_of_the_others()
    {
        Begin(Usual, needsAllReplicas: false);

        _slots.Tick(Start + (2 * Target));

        Assert.Equal(Usual / 2, _slots.LimitOf(needsAllReplicas: true));
        Assert.Equal(Usual / 2, _slots.LimitOf(needsAllReplicas: false));
        Assert.True(_slots.Admits(Party, needsAllReplicas: true));
    }

    [Fact]
    public void A_prompt_ordinary_request_makes_room_for_one_that_needs_all_replicas()
    {
        Begin(Usual, needsAllReplicas: true);

        Begin(1, needsAllReplicas: false);
        _slots.Ended(Party, needsAllReplicas: false, Start, isRefused: false);

        Assert.True(_slots.Admits(Party, needsAllReplicas: true));
        Assert.Equal(Usual, _slots.InFlight);
    }

    private void Begin(int requests, bool needsAllReplicas)
    {
        for (var i = 0; i < requests; i++) _slots.Began(Party, needsAllReplicas, Start);
    }
}
