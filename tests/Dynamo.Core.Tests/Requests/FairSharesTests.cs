using Dynamo.Core.Requests;

namespace Dynamo.Core.Tests.Requests;

public sealed class FairSharesTests
{
    private const int Limit = 100;
    private readonly FairShares<string> _shares = new();
    private readonly Queue<string> _inFlight = [];

    [Fact]
    public void A_lone_party_gets_the_limit_and_a_second_one_a_reserve_of_a_tenth() =>
        Assert.Equal((Limit, 10, 0), (Fill("loud"), Fill("quiet"), Fill("loud")));

    [Fact]
    public void A_party_that_always_asks_last_reaches_its_equal_share()
    {
        Fill("first");
        for (var i = 0; i < 10 * Limit; i++)
        {
            _shares.Ended(_inFlight.Dequeue());
            Fill("first");
            Fill("last");
        }

        Assert.Equal(Limit / 2, _inFlight.Count(party => party == "last"));
    }

    private int Fill(string party)
    {
        var before = _inFlight.Count;
        while (_shares.Admits(party, Limit))
        {
            _shares.Began(party);
            _inFlight.Enqueue(party);
        }
        return _inFlight.Count - before;
    }
}
