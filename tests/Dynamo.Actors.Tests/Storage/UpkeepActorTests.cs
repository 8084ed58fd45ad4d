using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Storage;
using Dynamo.Core.Background;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

public sealed class UpkeepActorTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void A_request_during_a_compaction_gets_the_result_of_a_new_one()
    {
        var running = new TaskCompletionSource();
        var compactions = new Queue<Task>([running.Task, Task.FromException(new StoreException("the second"))]);
        using var engine = new HeldEngine(new MemoryEngine(new StoreId(1))) { Compaction = compactions.Dequeue };
        var pace = new BackgroundPace(target: TimeSpan.FromSeconds(1), moveRate: 100 << 20, () => IdleProcessors.Spare);
        var actor = Sys.ActorOf(UpkeepActor.Props(engine, pace, ActorRefs.Nobody));
        Ask(new UpkeepRequest(Compact: true));
        Ask(new UpkeepRequest(Compact: true));

        running.SetResult();

        AwaitAssert(() => Assert.False(Ask(new UpkeepRequest()).IsCompacting), Given.Long, Given.Often);
        Assert.Equal("the second", Ask(new UpkeepRequest()).Failure);

        UpkeepState Ask(UpkeepRequest request)
        {
            actor.Tell(request, TestActor);
            return ExpectMsg<UpkeepState>(Given.Long);
        }
    }
}
