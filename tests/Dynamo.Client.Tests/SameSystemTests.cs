using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>A client in the actor system of a node, whose messages to that node cross no wire.</summary>
public sealed class SameSystemTests : ClientTest
{
    private readonly FakeNode _node;

    public SameSystemTests(Peers peers)
        : base(peers) => _node = peers[Walk[0]];

    [Fact]
    public async Task The_memory_of_a_value_may_be_used_again_when_its_put_is_answered()
    {
        await using var dynamo = await ConnectInAsync(_node.System);
        var (coordinator, memory) = (Coordinators[_node.Id], "apple"u8.ToArray());
        var put = dynamo.PutAsync("cart", memory, DynamoContext.None);
        var request = (PutRequest)Assert.Single(coordinator.ExpectMsg<ClientBatch>(Given.Long).Requests);
        coordinator.Reply(new ClientReplies([new PutReply(request.Id, default, W: 2, [])], StateHash));
        await put.WaitAsync(Given.Long);

        Array.Clear(memory);

        Assert.Equal("apple"u8, request.Value.Span);
    }
}
