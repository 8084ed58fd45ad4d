using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

[Trait("Level", "Quick")]
public sealed class VerdictTests
{
    private const string Failed = "FAILED", NotJudged = "not judged", Passed = "passed";
    private const double Idle = 0.5, Busy = 5;
    private const string Timeout = "no answer within 3s";
    private const string Full = "node n1 has 16 requests in flight: 16 is the limit (dynamo.limits.in-flight)";
    private const string Lowered = "16 is the limit, lowered because of high latency (dynamo.limits.in-flight)";
    private readonly Logbook _logbook = new();
    private readonly History _history = new(new Dictionary<string, BucketOptions>(), () => 0);

    [Theory]
    [InlineData(Timeout, 3, Busy, NotJudged)]
    [InlineData(Timeout, 3, Idle, Failed)]
    [InlineData(Timeout, 0.1, Busy, Failed)]
    [InlineData(Full, 3, Busy, Failed)]
    public void Starvation_needs_both_a_delay_and_a_long_run_queue(string error, double seconds, double queue, string result)
    {
        Request(10, 10 + seconds, error);
        SlowNeighbour(10);
        Assert.Equal(result, ResultWith(_ => queue));
    }

    [Fact]
    public void A_long_run_queue_at_another_time_explains_nothing()
    {
        Request(10, 13, Timeout);
        SlowNeighbour(10);
        Assert.Equal(Failed, ResultWith(at => at < 9 ? Busy : Idle));
    }

    [Theory]
    [InlineData(2, 1, NotJudged)]
    [InlineData(1, 2, Failed)]
    [InlineData(0, 0, Failed)]
    public void Starvation_needs_most_unrelated_requests_to_be_slow(int slow, int fast, string result)
    {
        Request(10, 13, Timeout);
        for (var i = 0; i < slow; i++) SlowNeighbour(11);
        for (var i = 0; i < fast; i++) Request(11, 11.01, error: null, "other");
        Assert.Equal(result, ResultWith(_ => Busy));
    }

    [Theory]
    [InlineData("key", 11)]
    [InlineData("key/item", 11)]
    [InlineData("other", 14)]
    public void A_slow_request_of_the_same_collection_or_at_another_time_is_no_evidence(string name, double start)
    {
        Request(10, 13, Timeout);
        Request(start, start + 1, error: null, name);
        Assert.Equal(Failed, ResultWith(_ => Busy));
    }

    [Fact]
    public void A_pause_beside_fast_requests_explains_nothing()
    {
        _logbook.NodeLog.Enqueue(new(9, "n1", "this node was paused for 1400 ms"));
        Request(8, 8.01, error: null, "other");
        Request(10, 10.1, Timeout);
        Assert.Equal(Failed, ResultWith(_ => Busy));
    }

    [Theory]
    [InlineData(9, Busy, NotJudged)]
    [InlineData(9, Idle, Failed)]
    [InlineData(2, Busy, Failed)]
    public void A_recent_pause_on_a_busy_machine_explains_a_prompt_failure(double reportedAt, double queue, string result)
    {
        _logbook.NodeLog.Enqueue(new(reportedAt, "n1", "WARN  gossiper: this node was paused for 1400 ms: ignoring heartbeats"));
        SlowNeighbour(reportedAt - 1);
        Request(10, 10.1, "1 of the 2 needed answered");
        Assert.Equal(result, ResultWith(_ => queue));
    }

    [Theory]
    [InlineData(Lowered, NotJudged)]
    [InlineData(Full, Failed)]
    public void Slow_requests_explain_only_a_lowered_limit(string error, string result)
    {
        Request(8, 9, error: null);
        SlowNeighbour(8);
        Request(10, 10.1, error);
        Assert.Equal(result, ResultWith(_ => Busy));
    }

    [Theory]
    [InlineData(10, true, Passed)]
    [InlineData(10, false, Failed)]
    [InlineData(18, true, Failed)]
    public void An_outage_explains_the_requests_that_lose_their_quorum_in_it(double start, bool failsRequests, string result)
    {
        _logbook.Outages.Enqueue(new(9, failsRequests) { End = 12 });
        Request(start, start + 0.1, Timeout);
        Assert.Equal(result, ResultWith(_ => Idle));
    }

    [Fact]
    public void Nothing_explains_a_permanent_failure()
    {
        _logbook.Outages.Enqueue(new(0, FailsRequests: true));
        _logbook.Failures.Enqueue(new("dynamo admin grant", 10, 15, FailureClass.Permanent, "status 2"));
        SlowNeighbour(10);
        Assert.Equal(Failed, ResultWith(_ => Busy));
    }

    [Fact]
    public void A_broken_rule_fails_a_starved_world()
    {
        Request(10, 13, Timeout);
        SlowNeighbour(10);
        _logbook.Judge(Rule.Durable, holds: false, "a write is lost");
        Assert.Equal(Failed, ResultWith(_ => Busy));
    }

    [Fact]
    public async Task A_world_that_a_failed_command_has_cut_short_does_not_pass()
    {
        Assert.False(await _logbook.TryAsync("the join", () => throw new CommandFailedException()));
        Assert.Equal(Failed, ResultWith(_ => Idle));
    }

    [Theory]
    [InlineData("bucket default has no feed: turn it on", Passed)]
    [InlineData("the cursor of bucket default has expired, because the feed was turned off", Passed)]
    [InlineData(Timeout, Failed)]
    public void A_watch_may_fail_only_because_its_feed_was_turned_off(string error, string result)
    {
        _history.Begin(new Operation(Verb.Watch, new Key(Workload.Plain, "")) { Error = error });
        Assert.Equal(result, ResultWith(_ => Idle));
    }

    private void SlowNeighbour(double start) => Request(start, start + 0.4, error: null, "other");

    private void Request(double start, double end, string? error, string name = "key")
    {
        var get = _history.Begin(new Operation(Verb.Get, new Key(Workload.Plain, name)));
        get.Start = start;
        get.End = end;
        get.Ending = error is null ? Ending.Ok : Ending.NoEffect;
        get.Error = error;
    }

    private string ResultWith(Func<double, double> queueAt)
    {
        QueueSample[] samples = [.. Enumerable.Range(0, 200).Select(tenth => new QueueSample(tenth / 10d, queueAt(tenth / 10d)))];
        return Verdict.Of(_logbook, _history, samples).Result;
    }
}
