using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Background;

public sealed class BackgroundJobTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void A_failing_step_is_retried_and_logged_once()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Sys.ActorOf(Props.Create(() => new FailsTwice(TestActor)));
        Assert.StartsWith("the job failed: full", ExpectMsg<Warning>(Given.Long).Message.ToString(), StringComparison.Ordinal);
        ExpectMsg(3, Given.Long);
    }

    private sealed class FailsTwice(IActorRef test) : BackgroundJob("the job")
    {
        private int _steps;

        protected override TimeSpan Interval => TimeSpan.FromMilliseconds(1);

        protected override void OnStep()
        {
            if (++_steps == 1) throw new StoreException("full");
            Await(_steps == 2 ? Task.FromException<int>(new IOException("full")) : Task.FromResult(_steps), step => test.Tell(step));
        }
    }
}
