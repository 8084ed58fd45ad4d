using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Tests.Storage;
using Dynamo.Core.Background;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.AntiEntropy;

/// <summary>In virtual time.</summary>
public sealed class ExchangePauseTests(Peers peers) : Akka.TestKit.Xunit2.TestKit(VirtualTime.WithFallback(Given.Remoting), NodePaths.SystemName), IClassFixture<Peers>
{
    private static readonly Config VirtualTime = "akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void After_roots_that_differed_the_next_exchange_is_late_only_while_no_processor_is_spare(double crowding, bool isLate)
    {
        var (engine, time, n2) = (new MemoryEngine(new StoreId(1)), (TestScheduler)Sys.Scheduler, CreateTestProbe());
        var pace = new BackgroundPace(target: TimeSpan.FromSeconds(1), moveRate: 100 << 20, () => IdleProcessors.Spare);
        var own = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var state = Given.State(Given.Member(Given.N1, new NodeAddress(own.Host, own.Port!.Value)), peers[Given.N2].Member).WithRing(4);
        var settings = Given.Settings($"dynamo {{ ring.partitions = 4, anti-entropy.interval = {Interval.TotalSeconds}s }}");
        var actor = Sys.ActorOf(AntiEntropyActor.Props(settings, engine, Sys.StartReplica(engine), pace));
        peers[Given.N2].Play(NodePaths.AntiEntropy, n2);
        actor.Tell(new ViewChanged(new ClusterView(Given.N1, state, []), 1));
        this.AwaitTrees(actor);
        pace.Publish(new Pace(Share: 1, P99Ms: 1, crowding));

        time.Advance(Interval);
        n2.ExpectMsg<TreeRoots>(Given.Long);
        n2.Reply(new TreeDifferences([0], []));
        n2.ExpectMsg<TreeNodes>(Given.Long);
        n2.Reply(new TreeHashes([]));
        AwaitAssert(() => Assert.False(IsComparing(actor)), Given.Long, Given.Often);

        time.Advance(Interval);
        Assert.Equal(!isLate, IsComparing(actor));
        if (isLate) time.Advance(Interval);
        n2.ExpectMsg<TreeRoots>(Given.Long);
    }

    private bool IsComparing(IActorRef actor)
    {
        actor.Tell(ExchangeQuery.Instance, TestActor);
        return ExpectMsg<ExchangeReport>(Given.Long).Peer is not null;
    }
}
