using Akka.Actor;
using Akka.Remote;
using Dynamo.Core.Buckets;
using Dynamo.Protocol;
using Dynamo.Remoting;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class ConnectionCheckTests(Peers peers) : ClientTest(peers)
{
    [Theory]
    [InlineData("dynamo", true)]
    [InlineData("staging", false)]
    public async Task After_a_new_connection_a_node_gets_requests_only_if_it_is_of_the_same_cluster(string name, bool isServed)
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system);
        var (swapped, gossiper, events) = (Walk[^1], CreateTestProbe(), CreateTestProbe());
        Play(swapped, NodePaths.Gossiper, gossiper);
        system.EventStream.Subscribe(events, typeof(DisassociatedEvent));
        TransportCommands.Reconnect(system, NodePaths.AddressOf(system, State.Members[swapped].Address));
        events.ExpectMsg<DisassociatedEvent>(Given.Long);
        var isChecked = new TaskCompletionSource();
        gossiper.SetAutoPilot(new Akka.TestKit.DelegateAutoPilot((sender, _) =>
        {
            isChecked.TrySetResult();
            sender.Tell(new ClusterDirectory(name, swapped, State, StateHash, [], BucketOptions.Default, new(1024, 1 << 20)));
            return Akka.TestKit.AutoPilot.KeepRunning;
        }));
        // The put goes round the nodes until a final refusal ends it. A timeout could meet an attempt in flight.
        Func<bool> isFinal = () => !isServed && isChecked.Task.IsCompleted;
        foreach (var node in Walk)
            Play(node, NodePaths.Coordinator, Sys.ActorOf(Props.Create(() => new Coordinator(node == swapped, isFinal))));

        var put = await dynamo.TryPutAsync("cart", new byte[1], DynamoContext.None);

        Assert.Equal((isServed, false), (put.IsDone, put.Error?.MayHaveTakenEffect ?? false));
    }

    [Fact]
    public async Task A_get_whose_connection_closes_goes_to_the_next_replica_and_a_put_does_not()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system);
        var (first, second) = (Coordinators[Walk[0]], Coordinators[Walk[1]]);
        var put = dynamo.TryPutAsync("cart", new byte[1], DynamoContext.None);
        first.ExpectMsg<ClientBatch>(Given.Long);
        var get = dynamo.GetAsync("cart");
        first.ExpectMsg<ClientBatch>(Given.Long);

        TransportCommands.Reconnect(system, NodePaths.AddressOf(system, State.Members[Walk[0]].Address));

        var again = Assert.IsType<GetRequest>(Assert.Single(second.ExpectMsg<ClientBatch>(Given.Long).Requests));
        second.Sender.Tell(new ClientReplies([new GetReply(again.Id, [new byte[1]], default, 2)], StateHash));
        Assert.True((await get.WaitAsync(Given.Long)).IsFound);
        Assert.False(put.IsCompleted);
    }

    private sealed class Coordinator(bool serves, Func<bool> isFinal) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(new ClientReplies(
            [.. ((ClientBatch)message).Requests.Select(ReplyTo)], StateHash));

        private ClientReply ReplyTo(ClientRequest request) => serves
            ? new PutReply(request.Id, default, 1, [])
            : new RequestFailed(request.Id, isFinal() ? FailureKind.NotStored : FailureKind.WrongNode, "refused");
    }
}
