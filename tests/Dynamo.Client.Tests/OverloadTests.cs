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
            if (failed.Message.StartsWith("the client is shedding load after rejections or timeouts, and this request was not sent: ", StringComparison.Ordinal)) unsent++;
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

    private sealed class Overloaded(string name) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(new ClientReplies(
            [.. ((ClientBatch)message).Requests.Select(r => new RequestFailed(r.Id, FailureKind.Overloaded, $"{name} is full"))], StateHash));
    }
}
