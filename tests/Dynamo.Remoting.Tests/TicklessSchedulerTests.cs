using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit.Xunit2;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

public sealed class TicklessSchedulerTests : TestKit
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(30), Never = TimeSpan.FromDays(365);

    [Fact]
    public void A_periodic_task_repeats_at_its_interval()
    {
        using var scheduler = new TicklessScheduler(Config.Empty, NoLogger.Instance);
        ((IScheduler)scheduler).ScheduleTellRepeatedly(Soon, Soon, TestActor, "tick", ActorRefs.NoSender);
        ReceiveN(4, Given.Long);
        Assert.True(scheduler.MonotonicClock > 2 * Soon);
    }

    [Fact]
    public void Tasks_run_in_order_and_never_early_also_after_one_has_failed()
    {
        using var tickless = new TicklessScheduler("akka.scheduler.tick-duration = 20ms", NoLogger.Instance);
        var (scheduler, began) = ((IScheduler)tickless, tickless.MonotonicClock);
        scheduler.Advanced.ScheduleOnce(Never, () => { });
        scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException());
        for (var i = 0; i < 100; i++) scheduler.ScheduleTellOnce(Soon, TestActor, i, ActorRefs.NoSender);

        Assert.Equal(Enumerable.Range(0, 100), ReceiveN(100, Given.Long).Cast<int>());
        Assert.True(tickless.MonotonicClock - began >= Soon);
    }

    [Fact]
    public void Shutdown_runs_only_pending_one_off_tasks_and_refuses_new_ones()
    {
        IScheduler scheduler = new TicklessScheduler(Config.Empty, NoLogger.Instance);
        scheduler.Advanced.ScheduleOnceCancelable(Never, () => TestActor.Tell("cancelled")).Cancel();
        scheduler.Advanced.ScheduleRepeatedly(Never, Never, () => TestActor.Tell("periodic"));
        scheduler.Advanced.ScheduleOnce(Never, () => TestActor.Tell("pending"));
        ExpectNoMsg(Soon);

        ((IDisposable)scheduler).Dispose();

        ExpectMsg("pending", Given.Long);
        ExpectNoMsg(Soon);
        Assert.Throws<SchedulerException>(() => scheduler.Advanced.ScheduleOnce(Soon, () => { }));
    }
}
