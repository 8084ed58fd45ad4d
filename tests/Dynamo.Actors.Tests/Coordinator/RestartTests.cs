using Akka.Actor;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>A coordinator that fails answers the clients that wait for it.</summary>
public sealed class RestartTests(Peers peers) : CoordinatorTest(peers)
{
    [Fact]
    public void A_get_in_flight_may_go_to_another_node_and_a_put_may_still_take_effect()
    {
        Start();
        var key = KeyOf(Given.N1);
        Ask(Get(key));
        ExpectRead(Replica);
        Ask(Put(key, "x"));
        Replica.ExpectMsg<MintBatch>(Given.Long);
        Fail();
        var replies = Client.ExpectMsg<ClientReplies>(Given.Long).Replies.Cast<RequestFailed>().OrderBy(r => r.Id).ToArray();
        Assert.Equal([(1L, FailureKind.WrongNode), (2L, FailureKind.QuorumNotMet)], replies.Select(r => (r.Id, r.Kind)));
        Assert.Equal("the coordinator of node n1 failed and lost the request; the write may still take effect", replies[1].Reason);
    }

    [Fact]
    public void A_request_that_was_answered_is_not_answered_again()
    {
        Start();
        // The other two have not answered, so it is still in flight.
        Ask(Get(KeyOf(Given.N1), new QuorumOverrides(R: 1)));
        ExpectRead(Replica, Given.Value("x", 1));
        ExpectReply<GetReply>();
        Fail();
        Ask(Get(StorageKey.Of("")));
        var failed = Assert.IsType<RequestFailed>(Assert.Single(Client.ExpectMsg<ClientReplies>(Given.Long).Replies));
        Assert.Equal(FailureKind.BadRequest, failed.Kind);
    }

    [Fact]
    public void Requests_of_the_failing_batch_that_were_not_begun_may_go_to_another_node()
    {
        Start();
        var key = KeyOf(Given.N1);
        // No request that a client can send makes the actor fail; this one cannot come from a client.
        var broken = Get(key) with { Quorum = null! };
        Ask(Get(key), broken, Get(key), Put(key, "x"));
        var replies = Client.ExpectMsg<ClientReplies>(Given.Long).Replies.Cast<RequestFailed>().OrderBy(r => r.Id).ToArray();
        Assert.Equal([(2L, FailureKind.WrongNode), (3L, FailureKind.WrongNode), (4L, FailureKind.WrongNode)], replies.Select(r => (r.Id, r.Kind)));
    }

    // Some of them wait for their turn, since another client has small requests.
    [Fact]
    public void Each_put_of_a_large_value_is_answered_whether_it_has_begun_or_not()
    {
        Start();
        var key = KeyOf(Given.N1);
        var other = CreateTestProbe();
        Coordinator.Tell(new ClientBatch([Get(key, new QuorumOverrides(R: 1))]), other);
        ExpectRead(Replica, Given.Value("x", 1));
        other.ExpectMsg<ClientReplies>(Given.Long);

        var puts = Enumerable.Range(0, 2 * Environment.ProcessorCount).Select(_ => Put(key, "") with { Value = new byte[512 << 10] }).ToArray();
        Ask([.. puts]);
        Replica.ExpectMsg<MintBatch>(Given.Long);
        Fail();
        Assert.Equal(puts.Select(p => p.Id), Client.ExpectMsg<ClientReplies>(Given.Long).Replies.Cast<RequestFailed>().Select(r => r.Id).Order());
    }

    [Fact]
    public void A_get_whose_answer_makes_it_fail_is_not_sent_to_the_next_node()
    {
        Start();
        Ask(Get(KeyOf(Given.N1)));
        ExpectRead(Replica);
        var asker = Replica.LastSender;
        Ask(Get(KeyOf(Given.N1)));
        ExpectRead(Replica);
        // No record can be so broken.
        asker.Tell(new ReadAnswers([new ReadAnswer(new VersionSet(null!, []), 0)]), Replica);
        Assert.Equal(2, Assert.Single(Client.ExpectMsg<ClientReplies>(Given.Long).Replies).Id);
    }

    [Fact]
    public void A_page_of_a_listing_from_before_is_not_one_of_the_new_ones()
    {
        Start(nodes: 1);
        Ask(new ListRequest(1, ListPlace.Start, "default", default, 10, new QuorumOverrides(R: 1), 0));
        Replica.ExpectMsg<KeysRequest>(Given.Long);
        Fail();
        Replica.Reply(new KeysPage(new ReplicaPage([], null, IsEnd: true)));
        Client.ExpectMsg<ClientReplies>(Given.Long);
        Coordinator.Tell(new CoordinatorActor.CountInFlight(), Client);
        Assert.Equal(0, Client.ExpectMsg<int>(Given.Long));
    }

    // A message that the coordinator cannot handle.
    private void Fail() => Coordinator.Tell(new AskCompleted(null!, null, null));
}
