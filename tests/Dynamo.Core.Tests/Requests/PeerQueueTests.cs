using Dynamo.Core.Requests;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Requests;

public sealed class PeerQueueTests
{
    private readonly List<string> _sent = [];
    private readonly PeerQueues<string> _queues;
    private readonly PeerQueue<string> _n2, _n3;

    public PeerQueueTests()
    {
        var limits = new PeerQueueLimits(Items: 5, BatchBytes: 4, Window: 1, MaxWait: Ms(20), Linger: Ms(5), MinBatch: 3);
        _queues = new(limits, (_, batch) => _sent.Add(string.Concat(batch)));
        (_n2, _n3) = (_queues[new NodeId("n2")], _queues[new NodeId("n3")]);
    }

    [Fact]
    public void A_single_item_goes_at_once_and_the_next_batch_fills_meanwhile()
    {
        Add(_n2, "a");
        Assert.Equal("a", Flush(0));
        Add(_n2, "b c");
        Assert.Equal("held", Flush(1));
        _n2.Complete(1);
        Assert.Equal("bc", Flush(1));
    }

    [Fact]
    public void Items_that_no_client_awaits_linger_until_an_awaited_one_takes_them_along()
    {
        Add(_n2, "a b", isAwaited: false);
        Assert.Equal(["held", "held", "ab"], [Flush(0), Flush(4), Flush(5)]);
        _n2.Complete(2);
        Add(_n2, "c", isAwaited: false);
        Assert.Equal("held", Flush(5));
        Add(_n2, "d");
        Assert.Equal("cd", Flush(5));
    }

    [Fact]
    public void A_full_batch_does_not_linger_and_follows_awaited_items()
    {
        Add(_n2, "a b c", isAwaited: false);
        Add(_n3, "d");
        Assert.Equal("d abc", Flush(0));
    }

    [Fact]
    public void Nothing_lingers_for_a_second_after_a_node_stalls()
    {
        Add(_n2, "a");
        Assert.Equal(["a", "", ""], [Flush(0), Flush(0), Flush(6)]);
        _n2.Complete(1);
        Add(_n3, "b", isAwaited: false);
        Assert.Equal("b", Flush(500));
        _n3.Complete(1);
        Add(_n3, "c", isAwaited: false);
        Assert.Equal("held", Flush(2000));
    }

    [Fact]
    public void A_slow_batch_blocks_the_window_only_briefly()
    {
        Add(_n2, "a");
        Flush(0);
        Add(_n2, "b");
        Assert.Equal(["held", "b"], [Flush(19), Flush(20)]);
        Add(_n2, "c");
        _n2.Complete(1);
        Assert.Equal("held", Flush(20));
        _n2.Complete(1);
        Assert.Equal("c", Flush(20));
    }

    [Fact]
    public void Batches_are_bounded_in_bytes_and_the_queue_in_items()
    {
        Add(_n2, "aa bb ccccccc d e");
        Assert.False(_n2.TryAdd("f", 1, isAwaited: true));
        Assert.Equal("aabb ccccccc de", Flush(0));
        Assert.False(_n2.TryAdd("f", 1, isAwaited: true));
        _n2.Complete(2);
        Add(_n2, "f g");
    }

    private static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);

    private static void Add(PeerQueue<string> queue, string items, bool isAwaited = true) =>
        Assert.All(items.Split(' '), item => Assert.True(queue.TryAdd(item, item.Length, isAwaited)));

    private string Flush(int ms)
    {
        _sent.Clear();
        if (!_queues.Flush(Ms(ms))) _sent.Add("held");
        return string.Join(' ', _sent);
    }
}
