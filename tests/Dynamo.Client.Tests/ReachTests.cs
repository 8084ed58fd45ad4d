using Akka.Actor;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Nodes that the client cannot reach: requests go around them, and only probes go there.</summary>
public sealed class ReachTests(Peers peers) : ClientTest(peers)
{
    private NodeId[] Others => [.. Walk.Where(n => n != Contact)];

    [Fact]
    public async Task A_client_that_reaches_only_its_contact_sends_it_every_request()
    {
        foreach (var node in Others) Silence(node);
        await using var dynamo = await ConnectAloneAsync();
        Play(Contact, NodePaths.Coordinator, Coordinators[Contact]);
        foreach (var node in Walk) await PutAsync(dynamo, Key(KeyOf(node)), storedBy: Contact);
        foreach (var node in Others) Coordinators[node].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_node_that_failed_a_request_gets_probes_and_no_requests_until_it_answers_one()
    {
        var away = Walk[0];
        using var system = NewSystem();
        await using var dynamo = await ConnectInAsync(system, o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(50) });
        var probes = CreateTestProbe("probes");
        Play(away, NodePaths.Gossiper, probes);
        var lost = dynamo.PutAsync("cart", "lost"u8.ToArray(), DynamoContext.None);
        Coordinators[away].ExpectMsg<ClientBatch>(Given.Long);
        SkippingClock.Skip(system, Given.Long);
        await Assert.ThrowsAsync<DynamoUnavailableException>(() => lost.WaitAsync(Given.Long));

        for (var probed = 0; probed < 3;)
        {
            await PutAsync(dynamo, "cart", storedBy: Walk[1]);
            if (probes.HasMessages && probes.ReceiveOne(TimeSpan.Zero) is DirectoryRequest) probed++;
        }
        Coordinators[away].ExpectNoMsg(TimeSpan.Zero);

        Play(away, NodePaths.Gossiper, DirectoryOf(away));
        while (!Coordinators[away].HasMessages)
        {
            var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
            AwaitCondition(() => Coordinators[away].HasMessages || Coordinators[Walk[1]].HasMessages, Given.Long, TimeSpan.FromMilliseconds(1));
            if (Coordinators[away].HasMessages) break;
            Store(Walk[1]);
            await put.WaitAsync(Given.Long);
        }
    }

    // While it ends, a request would reach it and get no answer.
    [Fact]
    public async Task A_node_that_is_drained_gets_no_request_after_the_first_one_that_it_refused()
    {
        var away = Walk[0];
        await using var dynamo = await ConnectAsync(o => o with { AttemptTimeout = TimeSpan.FromMilliseconds(50) });
        var probes = CreateTestProbe("probes");
        Play(away, NodePaths.Gossiper, probes);
        var put = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        var refused = Assert.Single(Coordinators[away].ExpectMsg<ClientBatch>(Given.Long).Requests);
        Coordinators[away].Reply(new ClientReplies([new RequestFailed(refused.Id, FailureKind.WrongNode, "it is being drained")], StateHash));
        Store(Walk[1]);
        await put.WaitAsync(Given.Long);

        for (var probed = 0; probed < 3;)
        {
            await PutAsync(dynamo, "cart", storedBy: Walk[1]);
            if (!probes.HasMessages || probes.ReceiveOne(TimeSpan.Zero) is not DirectoryRequest) continue;
            probes.Reply(new DirectoryUnchanged([away]));
            probed++;
        }
        Coordinators[away].ExpectNoMsg(TimeSpan.Zero);
    }

    private void Silence(NodeId node)
    {
        Play(node, NodePaths.Gossiper, ActorRefs.Nobody);
        Play(node, NodePaths.Coordinator, Coordinators[node]);
    }

    private static DynamoKey Key(StorageKey key) => new(key.Key.ToArray(), StorageKey.DefaultBucket);

    private async Task PutAsync(DynamoClient dynamo, DynamoKey key, NodeId storedBy)
    {
        var put = dynamo.PutAsync(key, "apple"u8.ToArray(), DynamoContext.None);
        Store(storedBy);
        await put.WaitAsync(Given.Long);
    }

    private void Store(NodeId node)
    {
        var put = Assert.Single(Coordinators[node].ExpectMsg<ClientBatch>(Given.Long).Requests);
        Coordinators[node].Reply(new ClientReplies([new PutReply(put.Id, default, 1, [new ReceiptLine(node, null, true)])], StateHash));
    }
}
