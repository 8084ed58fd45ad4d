using System.Diagnostics;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

public sealed class WaitingUpdatesTests
{
    private readonly WaitingUpdates<string> _waiting = new();

    [Fact]
    public void Calls_that_a_round_gives_back_keep_their_order_without_the_withdrawn_ones()
    {
        var calls = Add(150);
        var first = _waiting.Take(calls[0]);
        _ = _waiting.Withdraw(calls[1]);
        _ = _waiting.Withdraw(calls[120]);

        _waiting.GiveBack(first);

        Assert.Equal(calls.Except([calls[1], calls[120]]), [.. _waiting.Take(calls[0]), .. _waiting.Take(calls[0])]);
    }

    // A search of the queue for each call would make 45 billion comparisons.
    [Fact]
    public void The_cost_of_a_call_does_not_grow_with_the_queue()
    {
        const int Count = 300_000;
        var limit = TimeSpan.FromSeconds(10);
        var leader = Add(Count)[0];
        var served = 0;
        var time = Stopwatch.StartNew();

        while (time.Elapsed < limit && _waiting.Take(leader) is [_, ..] taken)
        {
            foreach (var call in taken) _ = _waiting.Withdraw(call);
            _waiting.GiveBack(taken);
            served += taken.Count;
        }

        Assert.Equal(Count, served);
    }

    private UpdateCall<string>[] Add(int count)
    {
        var calls = new UpdateCall<string>[count];
        for (var i = 0; i < count; i++)
        {
            calls[i] = new(update: null!, RequestSettings.Default, keepsTtl: false, CancellationToken.None);
            _waiting.Add(calls[i], kind: "one key");
        }
        return calls;
    }
}
