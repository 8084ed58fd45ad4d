using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>Puts whose dots the own store tells before it has synced them.</summary>
public sealed class EarlyPutTests(Peers peers) : CoordinatorTest(peers)
{
    [Fact]
    public void The_others_get_a_put_while_the_own_store_syncs_it()
    {
        Start();
        var (n2, n3) = (ReplicaOf(Given.N2), ReplicaOf(Given.N3));
        Ask(Put(KeyOf(Given.N1), "apple"));
        var batch = Replica.ExpectMsg<MintBatch>(Given.Long);
        var minted = MintAll(batch);
        batch.Notify!.Tell(new DotsAssigned(batch, minted.Applied));
        ExpectWrite(n2);
        ExpectWrite(n3);
        Assert.Equal([Given.N2, Given.N3], ExpectReply<PutReply>().Took.Select(t => t.Node).Order());
        Replica.Reply(minted);
        ExpectNoMoreReplies();
    }

    [Fact]
    public void A_put_that_depends_on_what_the_own_store_holds_waits_for_it()
    {
        Start(hocon: "dynamo.bucket.conflicts = last-write-wins");
        var n2 = ReplicaOf(Given.N2);
        Ask(Put(KeyOf(Given.N1), "apple"));
        var batch = Replica.ExpectMsg<MintBatch>(Given.Long);
        var minted = MintAll(batch);
        batch.Notify!.Tell(new DotsAssigned(batch, minted.Applied));
        ExpectNoMoreReplies();
        Assert.False(n2.HasMessages);
        Replica.Reply(minted);
        ExpectWrite(n2);
        ExpectReply<PutReply>();
    }
}
