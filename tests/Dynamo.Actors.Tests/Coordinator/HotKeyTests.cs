using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

public sealed class HotKeyTests(Peers peers) : CoordinatorTest(peers)
{
    private static readonly StorageKey Hot = StorageKey.Of("hot"), Other = StorageKey.Of("other");
    private static readonly QuorumOverrides Alone = new(W: 1);
    private static readonly string Large = new('x', 100_000);

    [Fact]
    public void Puts_of_a_large_key_take_turns_and_leave_the_limit_to_other_keys()
    {
        Start(hocon: "dynamo.limits.in-flight = 4\ndynamo.request.coordinators = 1");
        Ask([.. Enumerable.Range(0, 6).Select(_ => Put(Hot, Large, Alone)), Put(Other, "small", Alone)]);
        Assert.Contains("4 puts wait", ExpectFailure(FailureKind.Overloaded).Reason, StringComparison.Ordinal);
        var first = Replica.ExpectMsg<MintBatch>(Given.Long);
        Assert.Equal([Hot, Other], first.Items.Select(item => item.Mint.Key.Key));
        Replica.Reply(MintAll(first));
        Assert.Equal(2, Client.ExpectMsg<ClientReplies>(Given.Long).Replies.OfType<PutReply>().Count());
        for (var id = 2; id <= 5; id++)
        {
            ExpectMint();
            Assert.Equal(id, ExpectReply<PutReply>().Id);
        }
    }

    [Fact]
    public void A_put_that_waits_for_its_key_until_the_deadline_is_refused()
    {
        Start();
        Ask(Put(Hot, Large), Put(Hot, "small", timeoutMs: 1));
        Assert.Single(Replica.ExpectMsg<MintBatch>(Given.Long).Items);
        SkippingClock.Skip(Sys, TimeSpan.FromSeconds(1));
        Assert.Equal(2, ExpectFailure(FailureKind.Overloaded).Id);
    }
}
