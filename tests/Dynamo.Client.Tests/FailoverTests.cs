using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Which failures the client takes to another replica, and what it reports in the end.</summary>
public sealed class FailoverTests(Peers peers) : ClientTest(peers)
{
    [Fact]
    public async Task The_values_of_several_replies_are_one_result()
    {
        await using var dynamo = await ConnectAsync();
        var get = dynamo.GetAsync("cart");
        var request = Assert.Single(Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long).Requests);
        Reply(Walk[0], new GetReply(request.Id, ["apple"u8.ToArray()], new byte[] { 1 }, 2, HasMore: true));
        Reply(Walk[0], new GetReply(request.Id, ["pear"u8.ToArray()], new byte[] { 1 }, 2));
        Assert.Equal(["apple", "pear"], (await get.WaitAsync(Given.Long)).Values.Select(v => System.Text.Encoding.UTF8.GetString(v.Span)));
    }

    [Fact]
    public async Task A_put_that_a_node_s_store_refuses_goes_to_the_next_replica()
    {
        await using var dynamo = await ConnectAsync();
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        var first = Refuse(Walk[0], FailureKind.NotStored, "node n2 could not store the write: the disk of the store is full");
        var second = Expect(Walk[1]);
        Assert.Equal(first.WriteId, second.WriteId);
        Reply(Walk[1], new PutReply(second.Id, default, 2, [new ReceiptLine(Walk[1], null, true)]));
        Assert.Equal(Walk[1], Assert.Single((await put.WaitAsync(Given.Long)).Took).Node);
    }

    [Fact]
    public async Task When_every_replicas_store_refuses_the_reason_is_reported()
    {
        await using var dynamo = await ConnectAsync();
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        foreach (var node in Walk) Refuse(node, FailureKind.NotStored, $"node {node} could not store the write: its disk is full");
        var failed = await Assert.ThrowsAsync<DynamoUnavailableException>(() => put.WaitAsync(Given.Long));
        Assert.Equal($"node {Walk[^1]} could not store the write: its disk is full", failed.Message);
    }

    [Fact]
    public async Task After_a_refusal_an_unanswered_put_may_still_have_taken_effect()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system);
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        Refuse(Walk[0], FailureKind.Overloaded, "node n2 is overloaded");
        Expect(Walk[1]);
        SkippingClock.Skip(system, Given.Long);
        var failed = await Assert.ThrowsAsync<DynamoUnavailableException>(() => put.WaitAsync(Given.Long));
        Assert.EndsWith("; the write may have taken effect", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unanswered_put_is_not_sent_to_another_node()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system, o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(100) });
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None, new RequestSettings(Timeout: TimeSpan.FromSeconds(20)));
        Expect(Walk[0]);
        // The last half second passes by itself, and holds several attempts.
        SkippingClock.Skip(system, TimeSpan.FromSeconds(19.5));
        var failed = await Assert.ThrowsAsync<DynamoUnavailableException>(() => put.WaitAsync(Given.Long));
        Assert.Equal($"no answer from {Walk[0]} within 20s; the write may have taken effect", failed.Message);
    }

    [Fact]
    public async Task Requests_queued_for_a_node_that_leaves_the_cluster_go_to_the_next_replica_at_once()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system);
        var proxy = await system.ActorSelection("/user/*").ResolveOne(Given.Long);
        var left = State with { Members = State.Members.Remove(Walk[0]) };
        // Held, the proxy has the directory before it comes to send the request.
        ((IInternalActorRef)proxy).Suspend();
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        proxy.Tell(new ClusterDirectory("dynamo", Walk[1], left, StateHash, [], BucketOptions.Default, new RequestLimits(1024, 1 << 20)));
        ((IInternalActorRef)proxy).Resume(null);
        var sent = Expect(Walk[1]);
        Reply(Walk[1], new PutReply(sent.Id, default, 2, [new ReceiptLine(Walk[1], null, true)]));
        await put.WaitAsync(Given.Long);
        Coordinators[Walk[0]].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_late_answer_to_a_proxy_that_has_failed_belongs_to_no_later_request()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system);
        var proxy = await system.ActorSelection("/user/*").ResolveOne(Given.Long);
        var key = new DynamoKey(KeyOf(Contact).Key.ToArray(), StorageKey.DefaultBucket);
        var lost = dynamo.GetAsync(key);
        var former = Expect<GetRequest>(Contact);
        // No node sends replies without a list.
        proxy.Tell(new ClientReplies(default, StateHash));
        await Assert.ThrowsAsync<DynamoUnavailableException>(() => lost.WaitAsync(Given.Long));
        // Answered by the next one.
        await proxy.Ask<ActorIdentity>(new Identify(null), Given.Long);
        var get = dynamo.GetAsync(key);
        var later = Expect<GetRequest>(Contact);
        Reply(Contact, new GetReply(former.Id, ["old"u8.ToArray()], default, 2));
        Reply(Contact, new GetReply(later.Id, ["new"u8.ToArray()], default, 2));
        Assert.Equal("new"u8.ToArray(), (await get.WaitAsync(Given.Long)).Values.Single().ToArray());
        Assert.NotEqual(former.Id, later.Id);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_resent_put_goes_to_the_next_replica_and_the_first_answer_counts(int first)
    {
        await using var dynamo = await ConnectAsync(o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(100), ResendsPuts = true });
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        PutRequest[] sent = [Expect(Walk[0]), Expect(Walk[1])];
        Assert.Equal(sent[0].WriteId, sent[1].WriteId);
        Assert.NotEqual(sent[0].Id, sent[1].Id);
        Reply(Walk[first], new PutReply(sent[first].Id, default, 2, [new ReceiptLine(Walk[first], null, true)]));
        Assert.Equal(Walk[first], Assert.Single((await put.WaitAsync(Given.Long)).Took).Node);
    }

    [Theory]
    [InlineData(FailureKind.ConditionFailed, "the key has a value", "the key has a value")]
    [InlineData(FailureKind.QuorumNotMet, $"{UnwrittenTexts.NotChecked}: 1 of the 2 needed answered", "the condition could not be checked: 1 of the 2 needed answered")]
    internal async Task When_a_resent_conditional_put_is_refused_the_first_copy_may_have_been_carried_out(FailureKind kind, string reason, string shown)
    {
        await using var dynamo = await ConnectAsync(o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(100), ResendsPuts = true });
        var put = dynamo.PutIfAbsentAsync("cart", "apple"u8.ToArray());
        Expect(Walk[0]);
        Refuse(Walk[1], kind, reason);
        var failed = await Assert.ThrowsAsync<DynamoUnavailableException>(() => put.WaitAsync(Given.Long));
        Assert.True(failed.MayHaveTakenEffect);
        Assert.StartsWith($"{shown}, and a node that was sent this write before did not answer", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_put_refused_by_the_only_node_that_had_it_did_nothing()
    {
        await using var dynamo = await ConnectAsync(o => o with { ResendsPuts = true });
        var put = dynamo.PutIfAbsentAsync("cart", "apple"u8.ToArray());
        Refuse(Walk[0], FailureKind.NotStored, "the condition could not be checked");
        Refuse(Walk[1], FailureKind.ConditionFailed, "the key has a value");
        Assert.False((await Assert.ThrowsAsync<DynamoConditionException>(() => put.WaitAsync(Given.Long))).MayHaveTakenEffect);
    }

    [Fact]
    public async Task A_request_that_is_cancelled_before_its_turn_is_never_sent()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 1 });
        var first = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        var sent = Expect(Walk[0]);
        using var cancellation = new CancellationTokenSource();
        var second = dynamo.PutAsync("cart", "pear"u8.ToArray(), DynamoContext.None, cancellation: cancellation.Token);
        var third = dynamo.PutAsync("cart", "plum"u8.ToArray(), DynamoContext.None);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second.WaitAsync(Given.Long));
        Reply(Walk[0], new PutReply(sent.Id, default, 2, [new ReceiptLine(Walk[0], null, true)]));
        await first.WaitAsync(Given.Long);
        sent = Expect(Walk[0]);
        Assert.Equal("plum"u8, sent.Value.Span);
        Reply(Walk[0], new PutReply(sent.Id, default, 2, [new ReceiptLine(Walk[0], null, true)]));
        await third.WaitAsync(Given.Long);
    }

    [Fact]
    public async Task A_contact_may_be_given_by_another_name_than_its_own()
    {
        await using var dynamo = await ConnectAloneAsync(o => o with { Contacts = [new NodeAddress("localhost", o.Contacts[0].Port)], RefreshInterval = TimeSpan.FromMilliseconds(300) });
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }

    [Fact]
    public async Task Requests_that_wait_while_no_node_answers_are_not_told_of_an_overload()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 1, AttemptTimeout = TimeSpan.FromMilliseconds(50) });
        foreach (var node in Walk) Play(node, NodePaths.Gossiper, Nobody.Instance);
        var first = dynamo.GetAsync("cart");
        var failed = await Assert.ThrowsAsync<DynamoUnavailableException>(() => dynamo.GetAsync("cart", new RequestSettings(Timeout: TimeSpan.FromSeconds(2))).WaitAsync(Given.Long));
        // If parallel tests have starved the thread pool, the message begins by saying so.
        Assert.Contains("no node is reachable", failed.Message, StringComparison.Ordinal);
        Assert.False(first.IsCompleted);
    }

    private PutRequest Expect(NodeId node) => Expect<PutRequest>(node);

    private T Expect<T>(NodeId node) => Assert.IsType<T>(Assert.Single(Coordinators[node].ExpectMsg<ClientBatch>(Given.Long).Requests));

    private PutRequest Refuse(NodeId node, FailureKind kind, string reason)
    {
        var put = Expect(node);
        var isBeforeWrite = reason.Contains(UnwrittenTexts.NothingWritten, StringComparison.Ordinal);
        Reply(node, new RequestFailed(put.Id, kind, reason) { IsBeforeWrite = isBeforeWrite });
        return put;
    }

    private void Reply(NodeId node, ClientReply reply) => Coordinators[node].Reply(new ClientReplies([reply], StateHash));
}
