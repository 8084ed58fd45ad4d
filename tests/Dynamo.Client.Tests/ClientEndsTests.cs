using Dynamo.Client.Proxy;
using Dynamo.Client.Sessions;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Impossible requests, and how requests that nobody answers end.</summary>
public sealed class ClientEndsTests(Peers peers) : ClientTest(peers)
{
    [Fact]
    public async Task A_request_in_flight_ends_when_its_client_is_disposed()
    {
        var dynamo = await ConnectAsync();
        var get = dynamo.GetAsync("cart");
        Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long);
        await dynamo.DisposeAsync();
        await Assert.ThrowsAnyAsync<DynamoException>(() => get);
    }

    [Fact]
    public async Task A_request_of_a_disposed_client_ends()
    {
        var dynamo = await ConnectAsync();
        await dynamo.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => dynamo.GetAsync("cart"));
    }

    [Fact]
    public async Task An_infinite_timeout_is_refused()
    {
        await using var dynamo = await ConnectAsync();
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => dynamo.GetAsync("cart", new RequestSettings(Timeout: TimeSpan.MaxValue)));
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => dynamo.GetAsync("cart", new RequestSettings(Timeout: TimeSpan.Zero)));
    }

    [Fact]
    public async Task A_session_refuses_the_largest_timeout_as_the_client_does()
    {
        await using var dynamo = await ConnectAsync();
        var endless = new RequestSettings(Timeout: TimeSpan.MaxValue);
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => dynamo.Session().GetAsync("cart", endless));
    }

    [Fact]
    public async Task A_client_with_the_largest_attempt_timeout_serves()
    {
        await using var dynamo = await ConnectAloneAsync(o => o with { AttemptTimeout = TimeSpan.MaxValue });
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }

    [Fact]
    public void The_timeout_of_a_request_that_went_to_no_node_says_so()
    {
        var options = new DynamoClientOptions();
        var get = new GetRequest(0, StorageKey.Of("cart"), QuorumOverrides.None, 0);
        var call = new Call<GetResult>(get, ResultForm.Get, options, options.Timeout, made: TimeSpan.Zero);

        var error = Failures.Of(new CallStep.GiveUp(CallFailure.NoAnswer), call, options);

        Assert.Equal(("timeout", "no node could take this request within 3s: it had no effect"), (error.Code, error.Message));
    }

    [Theory]
    [InlineData(-7)]
    [InlineData(0)]
    [InlineData(17)]
    public async Task A_quorum_that_no_bucket_can_have_is_refused_before_it_is_sent(int r)
    {
        await using var dynamo = await ConnectAsync();
        var refused = await Assert.ThrowsAsync<DynamoBadRequestException>(() => dynamo.GetAsync("cart", new RequestSettings(R: r)));
        Assert.Contains($"r must be between 1 and 16 (got {r})", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_get_that_every_node_is_late_with_waits_until_its_timeout()
    {
        await using var dynamo = await ConnectAsync(o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(1) });
        var get = dynamo.GetAsync("cart", new RequestSettings(Timeout: Given.Long));
        var first = Assert.Single(Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long).Requests);
        for (var i = 1; i < Walk.Length; i++) Coordinators[Walk[i]].ExpectMsg<ClientBatch>(Given.Long);
        Coordinators[Walk[0]].Reply(new ClientReplies([new GetReply(first.Id, [], default, 2)], StateHash));
        await get;
    }
}
