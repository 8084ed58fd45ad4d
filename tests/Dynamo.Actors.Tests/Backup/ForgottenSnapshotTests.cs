using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.Backup;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Backup;

/// <summary>In virtual time.</summary>
public sealed class ForgottenSnapshotTests() : Akka.TestKit.Xunit2.TestKit("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
{
    [Fact]
    public void A_snapshot_that_nobody_asks_for_is_removed_after_ten_minutes()
    {
        using var engine = new MemoryEngine(new StoreId(1));
        var snapshots = Sys.ActorOf(SnapshotActor.Props(
            Given.N1, Given.Bucket(3, 2, 2), engine, new(Given.N1, engine, Log), new(), Given.Pace(), pageBytes: 1000));
        snapshots.Tell(new TakeSnapshot(7, 4), TestActor);
        ExpectMsg<SnapshotState>(Given.Long);
        for (var i = 0; i < 2; i++)
        {
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMinutes(9));
            snapshots.Tell(new SnapshotQuery(7), TestActor);
            ExpectMsg<SnapshotState>(Given.Long);
        }
        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMinutes(10));
        snapshots.Tell(new SnapshotQuery(7), TestActor);
        Assert.Contains("nobody has read it for 10 minutes", ExpectMsg<AdminRefused>(Given.Long).Reason);
    }
}
