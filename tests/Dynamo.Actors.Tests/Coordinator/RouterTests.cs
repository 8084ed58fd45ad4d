using System.Text;
using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.Coordinator;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>The router before three coordinators, of which two take puts.</summary>
public sealed class RouterTests : Akka.TestKit.Xunit2.TestKit
{
    private const int Backlog = 10;
    private readonly CoordinatorRouting _routing = new(coordinators: 3, putCoordinators: 2, maxInFlight: 8 * Backlog);
    private readonly TestProbe[] _coordinators;
    private readonly IActorRef _router;

    public RouterTests()
    {
        _coordinators = [CreateTestProbe(), CreateTestProbe(), CreateTestProbe()];
        _router = Sys.ActorOf(CoordinatorRouter.Props([.. _coordinators.Select(probe => probe.Ref)], _routing));
    }

    [Fact]
    public void Reads_go_whole_to_the_first_coordinator_that_is_not_behind()
    {
        var first = SendGets(Backlog - 1, expectedAt: 0);
        SendGets(3, expectedAt: 0);
        SendGets(Backlog, expectedAt: 1);
        SendGets(Backlog + 1, expectedAt: 2);
        // All are behind, and the second one the least.
        SendGets(1, expectedAt: 1);

        _routing.Received(0, first);

        SendGets(1, expectedAt: 0);
    }

    [Fact]
    public void A_collection_s_puts_spread_and_each_stays_with_its_coordinator_under_any_backlog()
    {
        var puts = new ClientBatch([.. Enumerable.Range(0, 10 * Backlog).Select(Put)]);
        long[][] Send()
        {
            _router.Tell(puts, TestActor);
            return [.. _coordinators[..2].Select(
                probe => probe.ExpectMsg<ClientBatch>(Given.Long).Requests.Select(put => put.Id).ToArray())];
        }

        var idle = Send();

        Assert.Equal(puts.Requests.Length, idle.Sum(ids => ids.Length));
        Assert.Equal(idle, Send());
        SendGets(1, expectedAt: 2);
    }

    private static PutRequest Put(int id) => new(
        id, StorageKey.Of("b", "events"u8, Encoding.UTF8.GetBytes($"{id}")), default, default, IsDelete: false,
        WriteId: 0, QuorumOverrides.None, 0, false);

    private ClientBatch SendGets(int count, int expectedAt)
    {
        var batch = new ClientBatch(
            [.. Enumerable.Range(0, count).Select(i => new GetRequest(i, StorageKey.Of($"{i}"), QuorumOverrides.None, 0))]);
        _router.Tell(batch, TestActor);
        Assert.Same(batch, _coordinators[expectedAt].ExpectMsg<ClientBatch>(Given.Long));
        Assert.Equal(TestActor, _coordinators[expectedAt].LastSender);
        return batch;
    }
}
