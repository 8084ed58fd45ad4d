using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Dynamo.Client.Sessions;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>A session's gets, when the nodes that answer are behind.</summary>
public sealed class SessionTests(Peers peers) : ClientTest(peers)
{
    private static readonly CausalContext Seen = CausalContext.Of([Given.Dot(1, 1, 2)], []);
    private static readonly CausalContext Older = CausalContext.Of([Given.Dot(1, 1, 1)], []);

    [Fact]
    public async Task A_get_that_shows_less_than_the_session_has_written_is_repeated()
    {
        await using var dynamo = await ConnectAsync();
        var session = dynamo.Session();
        var put = session.PutAsync("cart", "apple"u8.ToArray());
        Answer(request => new PutReply(request.Id, Token(Seen), 2, []));
        await put.WaitAsync(Given.Long);

        var get = session.GetAsync("cart");
        Answer(request => Found(request, "old", Older));
        Answer(request => Found(request, "", CausalContext.Empty));
        Answer(request => Found(request, "apple", Seen));
        Assert.Equal("apple", Encoding.UTF8.GetString((await get.WaitAsync(Given.Long)).Values.Single().Span));
    }

    [Fact]
    public async Task A_put_replaces_what_the_session_has_read()
    {
        await using var dynamo = await ConnectAsync();
        var session = dynamo.Session();
        var get = session.GetAsync("cart");
        Answer(request => Found(request, "apple", Seen));
        await get.WaitAsync(Given.Long);
        var put = session.PutAsync("cart", "pear"u8.ToArray());
        Answer(request =>
        {
            Assert.Equal(Token(Seen), ((PutRequest)request).Context.ToArray());
            return new PutReply(request.Id, Token(Seen), 2, []);
        });
        await put.WaitAsync(Given.Long);
    }

    [Fact]
    public async Task A_fresh_session_deletes_what_the_key_holds()
    {
        await using var dynamo = await ConnectAsync();
        var delete = dynamo.Session().DeleteAsync("cart");
        Answer(request => Found(Assert.IsType<GetRequest>(request), "apple", Seen));
        Answer(request =>
        {
            Assert.True(((PutRequest)request).IsDelete);
            Assert.Equal(Token(Seen), ((PutRequest)request).Context.ToArray());
            return new PutReply(request.Id, Token(Seen), 2, []);
        });
        await delete.WaitAsync(Given.Long);
    }

    [Fact]
    public async Task When_no_node_has_seen_what_the_session_has_the_get_fails()
    {
        await using var dynamo = await ConnectAsync();
        var session = dynamo.Session();
        var get = session.GetAsync("cart");
        Answer(request => Found(request, "apple", Seen));
        await get.WaitAsync(Given.Long);
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, Sys.ActorOf(Props.Create(() => new Behind())));
        var failed = await Assert.ThrowsAsync<DynamoStaleException>(() => session.GetAsync("cart", new RequestSettings(Timeout: TimeSpan.FromSeconds(2))));
        Assert.Equal("no replica caught up with this session within 2s for the key cart", failed.Message);
        Assert.Equal("old", Encoding.UTF8.GetString((await dynamo.GetAsync("cart")).Values.Single().Span));
    }

    // The client refuses a get whose timeout ends before it is sent, and a node misses its quorum in too short a time.
    [Fact]
    public async Task A_retry_has_the_whole_timeout_and_is_cancelled_at_the_deadline()
    {
        var settings = new RequestSettings(Timeout: TimeSpan.FromMilliseconds(500));
        var unanswered = new TaskCompletionSource<GetResult>();
        var client = await ScriptAsync(retry: unanswered.Task);
        var session = client.Session();
        await session.GetAsync("cart");

        await Assert.ThrowsAsync<DynamoStaleException>(() => session.GetAsync("cart", settings).WaitAsync(Given.Long));

        Assert.All(client.Calls.Skip(2), retry =>
        {
            Assert.Equal(settings, retry.Settings);
            Assert.True(retry.Cancellation.IsCancellationRequested);
        });
    }

    [Fact]
    public async Task A_retry_that_fails_before_the_deadline_names_its_own_cause()
    {
        var refusal = new DynamoOverloadedException("full");
        var client = await ScriptAsync(retry: Task.FromException<GetResult>(refusal));
        var session = client.Session();
        await session.GetAsync("cart");

        var get = session.GetAsync("cart", new RequestSettings(Timeout: Given.Long));

        Assert.Same(refusal, await Assert.ThrowsAsync<DynamoOverloadedException>(() => get));
    }

    [Fact]
    public async Task A_get_that_is_cancelled_during_a_retry_is_not_stale()
    {
        var client = await ScriptAsync(retry: new TaskCompletionSource<GetResult>().Task);
        var session = client.Session();
        await session.GetAsync("cart");
        using var cancel = new CancellationTokenSource();
        var get = session.GetAsync("cart", new RequestSettings(Timeout: Given.Long), cancel.Token);
        AwaitCondition(() => client.Calls.Count == 3, Given.Long, Given.Often);

        await cancel.CancelAsync();

        var cancelled = await Assert.ThrowsAsync<TaskCanceledException>(() => get);
        Assert.Equal(cancel.Token, cancelled.CancellationToken);
    }

    [Fact]
    public async Task A_retry_that_is_in_flight_when_the_client_is_disposed_fails_as_any_get_does()
    {
        await using var dynamo = await ConnectAsync();
        var session = dynamo.Session();
        var first = session.GetAsync("cart");
        Answer(request => Found(request, "apple", Seen));
        await first.WaitAsync(Given.Long);
        var get = session.GetAsync("cart");
        Answer(request => Found(request, "old", Older));
        Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long);

        await dynamo.DisposeAsync();

        await Assert.ThrowsAsync<DynamoUnavailableException>(() => get.WaitAsync(Given.Long));
    }

    /// <summary>A client whose gets return the current value, then an older one, and then the given task.</summary>
    private async Task<ScriptedGets> ScriptAsync(Task<GetResult> retry)
    {
        await using var dynamo = await ConnectAsync();
        var current = dynamo.GetAsync("cart");
        Answer(request => Found(request, "apple", Seen));
        await current.WaitAsync(Given.Long);
        var older = dynamo.GetAsync("cart");
        Answer(request => Found(request, "old", Older));
        await older.WaitAsync(Given.Long);
        return new ScriptedGets(dynamo, [current, older, retry]);
    }

    private static GetReply Found(ClientRequest request, string value, CausalContext seen) =>
        new(request.Id, value.Length == 0 ? [] : [Encoding.UTF8.GetBytes(value)], Token(seen), 2);

    private static byte[] Token(CausalContext seen)
    {
        var contexts = new ContextToken("secret"u8);
        return contexts.Seal(seen, StorageKey.Of("cart"));
    }

    private void Answer(Func<ClientRequest, ClientReply> reply)
    {
        var request = Assert.Single(Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long).Requests);
        Coordinators[Walk[0]].Reply(new ClientReplies([reply(request)], StateHash));
    }

    private sealed class ScriptedGets(IDynamoClient inner, Task<GetResult>[] results)
        : ForwardingClient(inner), IDynamoClient
    {
        public ConcurrentQueue<(RequestSettings? Settings, CancellationToken Cancellation)> Calls { get; } = [];

        Task<GetResult> IDynamoClient.GetAsync(DynamoKey key, RequestSettings? settings, CancellationToken cancellation)
        {
            Calls.Enqueue((settings, cancellation));
            return results[Calls.Count - 1].WaitAsync(cancellation);
        }
    }

    private sealed class Behind : UntypedActor
    {
        protected override void OnReceive(object message) =>
            Sender.Tell(new ClientReplies([.. ((ClientBatch)message).Requests.Select(r => Found(r, "old", Older))], StateHash));
    }
}
