using System.Diagnostics;
using Akka.Actor;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Nodes that refuse everything for want of capacity.</summary>
public sealed class OverloadTests(Peers peers) : ClientTest(peers)
{
    [Fact]
    public async Task A_client_whose_requests_are_all_refused_soon_refuses_most_itself_and_says_why()
    {
        await using var dynamo = await ConnectAsync();
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, Sys.ActorOf(Props.Create(() => new Overloaded(node.Name))));
        var unsent = 0;
        // At first the client remembers the requests that the nodes answered while it met them.
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Given.Long && unsent < 10;)
        {
            var put = await dynamo.TryPutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
            var failed = Assert.IsType<DynamoOverloadedException>(put.Error);
            Assert.Contains("is full", failed.Message, StringComparison.Ordinal);
            const string Shed = "the client is shedding load after rejections, and this request was not sent: ";
            if (failed.Message.StartsWith(Shed, StringComparison.Ordinal)) unsent++;
        }
        Assert.Equal(10, unsent);
    }

    [Fact]
    public async Task Requests_beyond_those_in_flight_wait_for_their_turn()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 2 });
        var node = CreateTestProbe();
        foreach (var replica in Walk) Play(replica, NodePaths.Coordinator, node);
        var puts = Enumerable.Range(0, 20).Select(i => dynamo.PutAsync($"{i}", "apple"u8.ToArray(), DynamoContext.None)).ToArray();
        var open = new Queue<ClientRequest>();
        for (var answered = 0; answered < puts.Length; answered++)
        {
            while (open.Count < Math.Min(2, puts.Length - answered))
                foreach (var put in node.ExpectMsg<ClientBatch>(Given.Long).Requests) open.Enqueue(put);
            Assert.InRange(open.Count, 1, 2);
            node.LastSender.Tell(new ClientReplies([new PutReply(open.Dequeue().Id, ReadOnlyMemory<byte>.Empty, 2, [])], StateHash));
        }
        await Task.WhenAll(puts).WaitAsync(Given.Long);
    }

    [Fact]
    public async Task A_quiet_party_does_not_wait_behind_a_flood()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 2 });
        var node = CreateTestProbe();
        foreach (var replica in Walk) Play(replica, NodePaths.Coordinator, node);
        for (var i = 0; i < 100; i++) _ = dynamo.TryGetAsync($"loud{i}", RequestSettings.Default.For("loud"));

        _ = dynamo.TryGetAsync("quiet", RequestSettings.Default.For("quiet"));

        // No get is answered, so the flood keeps its two places.
        var sent = new HashSet<Core.Ring.StorageKey>();
        while (!sent.Contains(DynamoClient.Stored("quiet")))
            sent.UnionWith(node.ExpectMsg<ClientBatch>(Given.Long).Requests.Select(get => get.Key));
        Assert.InRange(sent.Count, 1, 3);
    }

    [Fact]
    public async Task A_busy_client_sends_a_put_again_that_every_node_has_refused()
    {
        await using var dynamo = await ConnectAsync();
        var node = CreateTestProbe();
        foreach (var replica in Walk) Play(replica, NodePaths.Coordinator, node);
        var puts = Enumerable.Range(0, 200).Select(i => dynamo.PutAsync($"{i}", new byte[1], DynamoContext.None)).ToArray();

        // The client may shed the third attempt, and queue the put behind the others. So those are answered from the second
        // refusal on. They are many, which keeps the client busy until the third.
        var (held, refusals) = (new Queue<ClientRequest>(), 0);
        for (var stored = 0; stored < puts.Length;)
        {
            foreach (var put in node.ExpectMsg<ClientBatch>(Given.Long).Requests)
            {
                if (put.Key.ToString() != "0" || ++refusals > Walk.Length) held.Enqueue(put);
                else Reply(new RequestFailed(put.Id, FailureKind.Overloaded, "full"));
            }

            for (; refusals >= Walk.Length - 1 && held.TryDequeue(out var put); stored++) Reply(new PutReply(put.Id, default, 2, []));
        }

        await Task.WhenAll(puts).WaitAsync(Given.Long);

        void Reply(ClientReply reply) => node.LastSender.Tell(new ClientReplies([reply], StateHash));
    }

    [Fact]
    public async Task The_put_of_an_overwrite_overtakes_the_overwrites_that_have_not_begun()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 1, ContinuesInline = true });
        var node = CreateTestProbe();
        foreach (var replica in Walk) Play(replica, NodePaths.Coordinator, node);
        var writes = Enumerable.Range(0, 100).Select(i => dynamo.OverwriteAsync($"{i}", new byte[1])).ToArray();

        var order = new List<ClientRequest>();
        while (order.Count < 2 * writes.Length)
        {
            order.Add(node.ExpectMsg<ClientBatch>(Given.Long).Requests.Single());
            ClientReply reply = order[^1] is PutRequest put ? new PutReply(put.Id, default, 2, [])
                : new GetReply(order[^1].Id, [], default, 1);
            node.LastSender.Tell(new ClientReplies([reply], StateHash));
        }

        await Task.WhenAll(writes).WaitAsync(Given.Long);
        Assert.Contains(order.Take(writes.Length), request => request is PutRequest);
    }

    [Fact]
    public async Task Calls_that_time_out_in_the_queue_start_no_load_shedding()
    {
        await using var dynamo = await ConnectAsync(o => o with { MaxInFlight = 1 });
        var brief = new RequestSettings { Timeout = TimeSpan.FromMilliseconds(200) };
        _ = dynamo.TryGetAsync("unanswered");

        await Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => dynamo.TryGetAsync("cart", brief)));
        var later = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => dynamo.TryGetAsync("cart", brief)));

        Assert.All(later, get => Assert.DoesNotContain("shedding", get.Error!.Message, StringComparison.Ordinal));
    }

    private sealed class Overloaded(string name) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(new ClientReplies(
            [.. ((ClientBatch)message).Requests.Select(r => new RequestFailed(r.Id, FailureKind.Overloaded, $"{name} is full"))], StateHash));
    }
}
