using Dynamo.Client.Turns;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

public sealed class KeyQueueTests
{
    private readonly KeyQueue _queue = new();

    [Fact]
    public void An_update_takes_those_of_its_kind_up_to_the_next_overwrite()
    {
        var head = AddUpdate("a");
        Turn[] before = [AddUpdate("a"), AddUpdate("b"), AddUpdate(kind: null), AddUpdate("a")];
        _queue.Add(new Turn<string>("a"));
        AddUpdate("a");

        Assert.Equal([before[0], before[3]], KeyQueue.Take(head));
    }

    [Fact]
    public void An_update_that_a_round_has_not_settled_keeps_its_place()
    {
        var head = AddUpdate("a");
        var (settled, open, other) = (AddUpdate("a"), AddUpdate("a"), AddUpdate("b"));
        var taken = KeyQueue.Take(head);
        settled.Fail(new FormatException());

        Assert.Equal([settled], _queue.GiveBack(taken));
        Assert.Same(open, _queue.End(head, replacesOthers: true).Next);
        Assert.Same(other, _queue.End(open, replacesOthers: true).Next);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_update_whose_wait_ends_during_a_round_leaves_after_it(bool isCancelled)
    {
        var (head, late) = (AddUpdate("a"), AddUpdate("a"));
        var taken = KeyQueue.Take(head);

        Assert.False(_queue.TryLeave(late, isCancelled));
        Assert.Equal([late], _queue.GiveBack(taken));
        Assert.Null(_queue.End(head, replacesOthers: true).Next);
    }

    [Fact]
    public void A_round_does_not_search_the_whole_of_a_long_queue()
    {
        var head = AddUpdate("a");
        for (var i = 0; i < 10_000; i++) AddUpdate(kind: null);
        AddUpdate("a");

        Assert.Empty(KeyQueue.Take(head));
    }

    private UpdateCall<string> AddUpdate(string? kind)
    {
        var call = new UpdateCall<string>(update: null!, kind, keepsTtl: false, CancellationToken.None);
        _queue.Add(call);
        return call;
    }
}
