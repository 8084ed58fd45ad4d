using System.Text;
using Akka.Actor;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Membership;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>The limits that a node's coordinators share.</summary>
public sealed class SharedLimitTests(Peers peers) : CoordinatorTest(peers)
{
    private const string EightCoordinators = "dynamo { request.coordinators = 8, limits { in-flight = 8, replica-queue = 8 } }";

    [Fact]
    public void One_coordinator_may_use_the_whole_limit_and_then_the_others_refuse()
    {
        Start(nodes: 1, EightCoordinators);
        Fill();

        StartSecond().Tell(new ClientBatch([Get(StorageKey.Of("k"))]), Client);

        Assert.StartsWith("node n1 has 8 requests in flight: 8 is the limit", ExpectFailure(FailureKind.Overloaded).Reason);
    }

    [Fact]
    public void A_quiet_bucket_has_its_share_at_any_coordinator()
    {
        Start(nodes: 1, EightCoordinators);
        Fill();
        var quiet = StorageKey.Of("quiet", "k"u8);

        StartSecond().Tell(new ClientBatch([Get(quiet, new(R: 1))]), Client);

        Assert.Equal(quiet, ExpectRead(Replica).Key);
    }

    [Fact]
    public void A_coordinator_that_fails_returns_its_slots()
    {
        Start(nodes: 1, EightCoordinators);
        Fill();

        Coordinator.Tell(new AskCompleted(null!, null, null));
        Assert.Equal(8, Client.ExpectMsg<ClientReplies>(Given.Long).Replies.Length);
        Coordinator.Tell(new ViewChanged(View, StateHash: 77));

        Fill();
        Assert.Equal(8, Node.Admission.InFlightBeside(default));
    }

    [Fact]
    public void The_upkeep_of_an_index_has_its_own_limit_and_takes_no_slot_from_the_indexed_bucket()
    {
        Start(nodes: 1, "dynamo.limits.in-flight = 8");
        var withSortKeys = View with { State = View.State.With(new ClusterHeader(FeatureLevel.V070)) };
        Coordinator.Tell(new ViewChanged(withSortKeys, StateHash: 77));
        var entries = IndexBucket.Of(Settings.Cluster.Name);
        var term = Encoding.UTF8.GetBytes($"{StorageKey.DefaultBucket} city 1 term");

        Ask([.. Enumerable.Range(0, 9).Select(i => Get(StorageKey.Of(entries, term, [(byte)i]), new(R: 1)))]);

        Assert.StartsWith("node n1 has 8 requests in flight: 8 is the limit", ExpectFailure(FailureKind.Overloaded).Reason);
        Assert.Equal(8, Replica.ExpectMsg<ReadBatch>(Given.Long).Items.Length);
        Fill();
    }

    [Theory]
    [InlineData("shop")]
    [InlineData(StorageKey.DefaultBucket)]
    public void An_index_entry_counts_for_the_indexed_bucket(string bucket)
    {
        var parties = new Parties("site");
        ulong PartyOf(string name, string key) =>
            parties.Of(Get(StorageKey.Of(name, Encoding.UTF8.GetBytes(key), "sort"u8))).Bucket;

        var entry = PartyOf("indexes.site", $"{bucket} city 1 term");

        Assert.Equal(PartyOf(bucket, "k"), entry);
        Assert.NotEqual(PartyOf("indexes.site", "other city 1 term"), entry);
        Assert.NotEqual(PartyOf("indexes.elsewhere", $"{bucket} city 1 term"), entry);
    }

    [Fact]
    public void The_gets_of_a_client_wait_within_one_limit_at_all_coordinators()
    {
        var (budget, accounts) = (Remoting.InFlightBudget.Of(Sys), new ClientAccounts());
        var get = new ClientCall(Get(StorageKey.Of("k")), Client, default, default, Party: default);
        using var second = new ClientMemory(budget, accounts, maxWaiting: 1);
        using (var first = new ClientMemory(budget, accounts, maxWaiting: 1))
        {
            Assert.True(first.TryEnqueue(get));
            Assert.True(second.MustWait(get));
            Assert.False(second.TryEnqueue(get));
        }
        Assert.True(second.TryEnqueue(get));
    }

    private void Fill()
    {
        Ask([.. Enumerable.Range(0, 8).Select(i => Get(StorageKey.Of($"{i}"), new(R: 1)))]);
        Assert.Equal(8, Replica.ExpectMsg<ReadBatch>(Given.Long).Items.Length);
    }

    private IActorRef StartSecond()
    {
        var second = Sys.ActorOf(CoordinatorActor.Props(Node, index: 1));
        second.Tell(new ViewChanged(View, StateHash: 77));
        return second;
    }
}
