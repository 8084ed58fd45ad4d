using System.Collections.Immutable;
using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;
using static Dynamo.Protocol.WriteOutcome;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>Each put of a batch ends as it would on its own.</summary>
public sealed class PutBatchTests : CoordinatorTest
{
    // A sweep splits all groups. At a moment of its own, it would leave the tests nothing to show.
    public PutBatchTests(Peers peers)
        : base(peers) => SkippingClock.StopPeriodicTimers(Sys);

    [Fact]
    public void Each_writer_gets_its_own_context()
    {
        Start();
        var (n2, keys) = (ReplicaOf(Given.N2), Keys(2));
        PutRequest[] puts = [Put(keys[0], "apple"), Put(keys[1], "pear"), Put(keys[1], "plum")];
        Ask([.. puts]);
        var minted = ExpectMints(3);
        var sent = n2.ExpectMsg<WriteBatch>(Given.Long);
        n2.Reply(StoreBatches.All(3, Synced));

        Assert.Equal(minted.Applied.Select(a => (a.Key.Key, a.Versions)), sent.Items.Select(i => (i.Key, i.Set)));
        AssertEachHasSeenOnlyItsWrite(puts, minted);
        Assert.Equal((3, 0), (Requests.Now.Puts, Requests.Now.Failed));
    }

    [Fact]
    public void Only_the_put_that_a_replica_refuses_goes_to_a_fallback()
    {
        Start(nodes: 5, hocon: "dynamo.bucket.w = 3");
        var (n2, n3, n4, keys) = (ReplicaOf(Given.N2), ReplicaOf(Given.N3), HintsOf(Given.N4), Keys(3));
        Ask([.. keys.Select(key => Put(key, "apple"))]);
        var minted = ExpectMints(3);
        Answer(n2, Synced, Refused, Synced);
        var hint = ExpectWrite(n4);
        Answer(n3, Synced, Synced, Stored);

        Assert.Equal((keys[1], minted.Applied[1].Versions, Given.N2), (hint.Key, hint.Set, hint.HintFor));
        Assert.Equal(["n1 n2 n3", "n1 n3 n4", "n1 n2 n3?"], Replies<PutReply>(3).Select(r => string.Join(' ', r.Took.Select(t => t.Node + (t.Synced ? "" : "?")).Order(StringComparer.Ordinal))));
        Assert.Equal(0, InFlight());
    }

    [Fact]
    public void Each_put_has_its_own_deadline()
    {
        Start();
        var (n2, keys) = (ReplicaOf(Given.N2), Keys(2));
        Ask(Put(keys[0], "apple"), Put(keys[1], "pear", timeoutMs: 10_000));
        ExpectMints(2);
        n2.ExpectMsg<WriteBatch>(Given.Long);
        SkippingClock.Skip(Sys, TimeSpan.FromSeconds(10));
        Coordinator.Tell(new CoordinatorActor.Sweep());

        Assert.Equal(2, ExpectFailure(FailureKind.QuorumNotMet).Id);
        n2.Reply(StoreBatches.All(2, Synced));
        Assert.Equal(1, ExpectReply<PutReply>().Id);
    }

    [Fact]
    public void A_put_that_the_own_store_refuses_is_not_sent_with_the_others()
    {
        Start(hocon: "dynamo.limits { value-bytes = 1000, record-bytes = 1500 }");
        var (n2, keys, large) = (ReplicaOf(Given.N2), Keys(2), new string('x', 1000));
        Ask(Put(keys[0], large), Put(keys[0], large), Put(keys[1], "pear"));
        ExpectMints(3);

        Assert.Equal(2, ExpectFailure(FailureKind.BadRequest).Id);
        Assert.Equal(keys, Answer(n2, Synced, Synced).Select(item => item.Key));
        Assert.Equal([1, 3], Replies<PutReply>(2).Select(r => r.Id));
    }

    [Fact]
    public void A_bad_context_fails_its_own_put_alone()
    {
        Start();
        var (n2, keys) = (ReplicaOf(Given.N2), Keys(3));
        Ask(Put(keys[0], "apple"), Put(keys[1], "pear", context: [1, 2, 3]), Put(keys[2], "plum"));

        Assert.Equal(2, ExpectFailure(FailureKind.BadContext).Id);
        ExpectMints(2);
        Answer(n2, Synced, Synced);
        Assert.Equal([1, 3], Replies<PutReply>(2).Select(r => r.Id));
    }

    [Theory]
    [InlineData("in-flight")]
    [InlineData("replica-queue")]
    public void Limits_count_each_put(string limit)
    {
        Start(hocon: $"dynamo.limits.{limit} = 2");
        Ask([.. Keys(3).Select(key => Put(key, "apple"))]);

        Assert.Equal(3, ExpectFailure(FailureKind.Overloaded).Id);
        ExpectMints(2);
        Assert.Equal(2, InFlight());
    }

    [Fact]
    public void Puts_that_were_answered_together_make_room_for_as_many()
    {
        Start(nodes: 1, hocon: "dynamo.limits.in-flight = 3\ndynamo.bucket { r = 1, w = 1 }");
        for (var round = 0; round < 2; round++)
        {
            Ask([.. Keys(3).Select(key => Put(key, "apple"))]);
            ExpectMints(3);
            Replies<PutReply>(3);
        }
    }

    // The reply is among the effects that are left when the lane refuses the group.
    [Fact]
    public void Sets_that_do_not_fit_one_batch_go_apart()
    {
        Start(hocon: "dynamo.limits.batch-bytes = 16KiB\ndynamo.bucket.w = 1");
        var (n2, keys) = (ReplicaOf(Given.N2), Keys(2));
        var puts = keys.Select(key => Put(key, new string('x', 8 << 10))).ToArray();
        Ask([.. puts]);

        AssertEachHasSeenOnlyItsWrite(puts, ExpectMints(2));
        Assert.Equal(keys, new[] { ExpectWrite(n2).Key, ExpectWrite(n2).Key });
    }

    [Fact]
    public void A_coming_owner_gets_all_and_what_it_refuses_after_the_replies_becomes_a_hint()
    {
        Start(nodes: 4);
        GiveAllTo(Given.N4);
        var (n2, n3, n4, keys) = (ReplicaOf(Given.N2), ReplicaOf(Given.N3), ReplicaOf(Given.N4), Keys(3));
        Ask([.. keys.Select(key => Put(key, "apple"))]);
        ExpectMints(3);
        Answer(n2, Synced, Synced, Synced);
        Answer(n3, Synced, Synced, Synced);
        Replies<PutReply>(3);

        Assert.Equal(keys, Answer(n4, Synced, Synced, Refused).Select(item => item.Key));
        var hint = ExpectWrite(Hints);
        Assert.Equal((keys[2], Given.N4), (hint.Key, hint.HintFor));
        Assert.Equal(0, InFlight());
    }

    [Fact]
    public void The_others_get_all_while_the_own_store_syncs_them_and_decide_if_it_fails()
    {
        Start();
        var (n2, n3) = (ReplicaOf(Given.N2), ReplicaOf(Given.N3));
        var puts = Keys(2).Select(key => Put(key, "apple")).ToArray();
        Ask([.. puts]);
        var batch = Replica.ExpectMsg<MintBatch>(Given.Long);
        var minted = MintAll(batch);
        batch.Notify!.Tell(new DotsAssigned(batch, minted.Applied));
        Answer(n2, Synced, Synced);
        Replica.Reply(new Status.Failure(new IOException("the disk is full")));
        Answer(n3, Synced, Synced);

        AssertEachHasSeenOnlyItsWrite(puts, minted);
    }

    [Fact]
    public void A_quorum_that_none_can_meet_fails_each()
    {
        Start(hocon: "dynamo.bucket.w = 3");
        var n2 = ReplicaOf(Given.N2);
        Ask([.. Keys(2).Select(key => Put(key, "apple"))]);
        ExpectMints(2);
        Answer(n2, Refused, Refused);

        Assert.Equal([(1L, FailureKind.QuorumNotMet), (2L, FailureKind.QuorumNotMet)], Replies<RequestFailed>(2).Select(r => (r.Id, r.Kind)));
        Assert.Equal((2, 2), (Requests.Now.Puts, Requests.Now.Failed));
    }

    [Fact]
    public void A_put_with_other_rules_keeps_them()
    {
        Start();
        var keys = Keys(3);
        Ask(Put(keys[0], "apple"), Put(keys[1], "pear", new QuorumOverrides(W: 1)), Put(keys[2], "plum"));
        ExpectMints(3);

        Assert.Equal(2, ExpectReply<PutReply>().Id);
        ExpectNoMoreReplies();
    }

    [Fact]
    public void A_coordinator_that_fails_tells_of_each_put_whether_it_had_begun()
    {
        Start();
        var keys = Keys(2);
        Ask([.. keys.Select(key => Put(key, "apple"))]);
        Replica.ExpectMsg<MintBatch>(Given.Long);
        Ask([Get(keys[0]) with { Quorum = null! }, .. keys.Select(key => Put(key, "pear"))]);

        Assert.Equal([FailureKind.QuorumNotMet, FailureKind.QuorumNotMet, FailureKind.WrongNode, FailureKind.WrongNode], Replies<RequestFailed>(4).Select(r => r.Kind));
    }

    [Fact]
    public void A_failure_of_puts_from_before_a_restart_is_ignored()
    {
        Start();
        var keys = Keys(2);
        Ask([.. keys.Select(key => Put(key, "apple"))]);
        Replica.ExpectMsg<MintBatch>(Given.Long);
        Ask(Get(keys[0]) with { Quorum = null! });
        Replies<RequestFailed>(2);

        // Another restart would lose this view.
        Coordinator.Tell(new ViewChanged(View with { IsInDoubt = true }, 0));
        Replica.Reply(new Status.Failure(new IOException("the disk is full")));
        Ask(Get(keys[0]));
        Assert.Contains("is confirming its membership", Replies<RequestFailed>(1)[0].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_that_is_twice_in_a_message_is_begun_once()
    {
        Start(hocon: "dynamo.limits.in-flight = 2");
        var puts = Keys(2).Select(key => Put(key, "apple")).ToArray();
        Ask(puts[0], puts[0] with { Id = 9 }, puts[1], puts[1]);

        Assert.Equal(puts.Select(put => put.Key), ExpectMints(2).Applied.Select(applied => applied.Key.Key));
        ExpectNoMoreReplies();
    }

    // All have the same preference list, which begins at n1.
    private StorageKey[] Keys(int count)
    {
        var partition = Ring.PartitionOf(KeyOf(Given.N1).Token);
        return [.. Enumerable.Range(0, 1000).Select(i => StorageKey.Of($"key {i}")).Where(key => Ring.PartitionOf(key.Token) == partition).Take(count)];
    }

    private Minted ExpectMints(int count)
    {
        var minted = MintAll(Replica.ExpectMsg<MintBatch>(Given.Long));
        Assert.Equal(count, minted.Applied.Length);
        Replica.Reply(minted);
        return minted;
    }

    private static ImmutableArray<WriteItem> Answer(TestProbe replica, params ImmutableArray<WriteOutcome> outcomes)
    {
        var items = replica.ExpectMsg<WriteBatch>(Given.Long).Items;
        Assert.Equal(outcomes.Length, items.Length);
        replica.Reply(new WriteAnswers(outcomes));
        return items;
    }

    // By their numbers.
    private T[] Replies<T>(int count)
        where T : ClientReply
    {
        var all = new List<ClientReply>();
        while (all.Count < count) all.AddRange(Client.ExpectMsg<ClientReplies>(Given.Long).Replies);
        Assert.Equal(count, all.Count);
        return [.. all.OrderBy(reply => reply.Id).Select(Assert.IsType<T>)];
    }

    private void AssertEachHasSeenOnlyItsWrite(PutRequest[] puts, Minted minted)
    {
        var contexts = NewContexts();
        var seen = Replies<PutReply>(puts.Length).Zip(puts, (reply, put) => contexts.Open(reply.Context, put.Key));
        Assert.Equal(minted.Applied.Select(applied => CausalContext.Empty.With(applied.Minted!.Value)), seen);
    }

    private int InFlight()
    {
        var asker = CreateTestProbe();
        Coordinator.Tell(new CoordinatorActor.CountInFlight(), asker);
        return asker.ExpectMsg<int>(Given.Long);
    }
}
