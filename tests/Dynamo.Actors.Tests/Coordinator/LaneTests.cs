using Akka.Actor;
using Dynamo.Actors.Coordinator;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Requests;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

public sealed class LaneTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(5);
    private static readonly LaneLimits Limits = new(Items: 5, BatchBytes: 4, Window: 1, MaxWait, Patience, Enough: 3);
    private readonly Lane<string> _lane = new(Given.N2, Limits);
    private readonly List<Lane<string>.Batch> _inFlight = [];

    private static Purpose Awaited { get; } = PartOfAGet();

    [Fact]
    public void A_lone_item_goes_at_once()
    {
        Assert.False(_lane.IsReady(TimeSpan.Zero));
        Assert.True(TryAdd("a", Awaited));
        Assert.True(_lane.IsReady(TimeSpan.Zero));
        Assert.Equal(["a"], Drained(TimeSpan.Zero));
        Assert.False(_lane.IsReady(TimeSpan.Zero));
    }

    [Fact]
    public void While_a_batch_is_in_flight_the_next_one_gathers()
    {
        TryAdd("a", Awaited);
        Drained(TimeSpan.Zero);
        TryAdd("b", Awaited);
        TryAdd("c", Awaited);
        Assert.False(_lane.IsReady(TimeSpan.FromMilliseconds(1)));
        Complete(0);
        Assert.True(_lane.IsReady(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(["bc"], Drained(TimeSpan.FromMilliseconds(1)));
    }

    [Fact]
    public void What_no_client_waits_for_is_held_back_for_others()
    {
        TryAdd("a", Purpose.Mending);
        Assert.False(_lane.IsReady(TimeSpan.Zero));
        TryAdd("b", Purpose.Mending);
        Assert.False(_lane.IsReady(Patience - TimeSpan.FromTicks(1)));
        Assert.True(_lane.IsReady(Patience));
        Assert.True(_lane.IsReady(TimeSpan.Zero, isHurried: true));
        Assert.Equal(["ab"], Drained(Patience));

        // A later one that a client waits for takes the others with it.
        Complete(0);
        TryAdd("c", Purpose.Mending);
        Assert.False(_lane.IsReady(Patience));
        TryAdd("d", Awaited);
        Assert.True(_lane.IsReady(Patience));
        Assert.Equal(["cd"], Drained(Patience));
    }

    [Fact]
    public void Enough_items_for_a_message_are_not_held_back_and_follow_those_that_a_client_waits_for()
    {
        var lanes = new Lanes<string>(Limits, _inFlight.Add);
        lanes.TryAdd(Given.N2, "a", 1, Purpose.Mending);
        lanes.TryAdd(Given.N2, "b", 1, Purpose.Mending);
        Assert.False(lanes.Flush(TimeSpan.Zero));
        lanes.TryAdd(Given.N2, "c", 1, Purpose.Mending);
        lanes.TryAdd(Given.N3, "d", 1, Awaited);
        Assert.True(lanes.Flush(TimeSpan.Zero));
        Assert.Equal(["d", "abc"], _inFlight.Select(batch => string.Concat(batch.Items)));
    }

    [Fact]
    public void A_lane_stands_still_when_no_answer_comes()
    {
        var later = Patience + TimeSpan.FromTicks(1);
        Assert.False(_lane.IsStill(later));
        TryAdd("a", Awaited);
        Drained(TimeSpan.Zero);
        Assert.False(_lane.IsStill(TimeSpan.Zero));
        Assert.True(_lane.IsStill(later));
        Complete(0);
        Assert.False(_lane.IsStill(later));
    }

    [Fact]
    public void While_a_node_stands_still_and_soon_after_nothing_is_held_back()
    {
        var sent = new List<Lane<string>.Batch>();
        var lanes = new Lanes<string>(Limits with { Window = 9 }, sent.Add);
        lanes.TryAdd(Given.N2, "a", 1, Awaited);
        Assert.True(lanes.Flush(TimeSpan.Zero));
        lanes.TryAdd(Given.N3, "b", 1, Purpose.Mending);
        Assert.False(lanes.Flush(TimeSpan.Zero));
        Assert.True(lanes.Flush(Patience + TimeSpan.FromTicks(1)));
        sent.ForEach(batch => batch.Complete());
        lanes.TryAdd(Given.N3, "c", 1, Purpose.Mending);
        Assert.True(lanes.Flush(TimeSpan.FromSeconds(0.5)));
        sent[^1].Complete();
        lanes.TryAdd(Given.N3, "d", 1, Purpose.Mending);
        Assert.False(lanes.Flush(TimeSpan.FromSeconds(2)));
        Assert.Equal(["a", "b", "c"], sent.Select(batch => Assert.Single(batch.Items)));
    }

    [Fact]
    public void A_slow_batch_does_not_hold_up_the_others()
    {
        TryAdd("a", Awaited);
        Drained(TimeSpan.Zero);
        TryAdd("b", Awaited);
        Assert.False(_lane.IsReady(MaxWait - TimeSpan.FromTicks(1)));
        Assert.True(_lane.IsReady(MaxWait));
        Assert.Equal(["b"], Drained(MaxWait));
        // Both are in flight: the window opens when both are back.
        TryAdd("c", Awaited);
        Complete(0);
        Assert.False(_lane.IsReady(MaxWait));
        Complete(1);
        Assert.True(_lane.IsReady(MaxWait));
    }

    [Fact]
    public void Batches_are_bounded_in_bytes_and_the_lane_in_items()
    {
        foreach (var item in new[] { "aa", "bb", "ccccccc", "d", "e" }) Assert.True(TryAdd(item, Awaited));
        Assert.False(TryAdd("f", Awaited));
        Assert.Equal(["aabb", "ccccccc", "de"], Drained(TimeSpan.Zero));
        Assert.False(TryAdd("f", Awaited));
        Complete(2);
        Assert.True(TryAdd("f", Awaited));
    }

    [Fact]
    public void A_batch_returns_the_purposes_of_its_items_once()
    {
        var purposes = Enumerable.Range(0, 3).Select(place => Awaited with { Place = place }).ToArray();
        foreach (var purpose in purposes) TryAdd("a", purpose);
        Drained(TimeSpan.Zero);
        Assert.Equal<Purpose>(purposes, _inFlight[0].Complete());
        Assert.Contains("node n2", Assert.Throws<InvalidOperationException>(() => _inFlight[0].Complete()).Message, StringComparison.Ordinal);
        // The second call returned nothing: the limit is still five items.
        for (var i = 0; i < 5; i++) Assert.True(TryAdd("a", purposes[0]));
        Assert.False(TryAdd("a", purposes[0]));
    }

    private static Purpose PartOfAGet()
    {
        var request = new GetRequest(1, Given.KeyWhere(_ => true), QuorumOverrides.None, TimeoutMs: 1000);
        var view = new ClusterView(Given.N1, Given.State(Given.Member(Given.N1, new NodeAddress("localhost", 1))).WithRing(1), []);
        var get = new GetCoordination(request.Key, new QuorumRules(1, 1, 1), ConflictMode.Siblings, MaxWait, view);
        return new Purpose(new PendingGet(request, ActorRefs.Nobody, TimeSpan.Zero, get));
    }

    private bool TryAdd(string item, Purpose purpose) => _lane.TryAdd(item, item.Length, purpose);

    private void Complete(int batch) => _inFlight[batch].Complete();

    private List<string> Drained(TimeSpan now)
    {
        var drained = new List<string>();
        _lane.Drain(now, batch =>
        {
            _inFlight.Add(batch);
            drained.Add(string.Concat(batch.Items));
        });
        return drained;
    }
}
