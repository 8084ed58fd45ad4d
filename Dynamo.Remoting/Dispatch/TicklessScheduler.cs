using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>
/// A scheduler on .NET timers, which wakes a thread only when a task is due. Akka.NET's timer wheel wakes the thread
/// pool 100 times a second, and the pool spins each time. Tasks that are due together run in any order.
/// </summary>
internal sealed class TicklessScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    // Task.Delay accepts no more than 49 days.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(49);
    private readonly CancellationTokenSource _stopped = new();

    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(StartedAt);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    private long StartedAt { get; } = TimeProvider.System.GetTimestamp();

    /// <summary>Runs pending one-off tasks early: they time out asks and stop dispatcher threads.</summary>
    public void Dispose() => _stopped.Cancel();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(delay, null, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender,
        ICancelable cancelable) => Schedule(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, null, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, null, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan? interval, Action task, ICancelable? cancelable)
    {
        if (_stopped.IsCancellationRequested) throw new SchedulerException("the scheduler is shut down");
        _ = RunAsync(delay, interval, task, cancelable?.Token ?? CancellationToken.None);
    }

    private async Task RunAsync(TimeSpan delay, TimeSpan? interval, Action task, CancellationToken cancellation)
    {
        using var wake = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token, cancellation);
        for (TimeSpan? next = delay; next is { } wait; next = interval)
        {
            await Task.Delay(wait < MaxDelay ? wait : MaxDelay, wake.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (cancellation.IsCancellationRequested || (interval is not null && wake.IsCancellationRequested)) return;
            try
            {
                task();
            }
            catch (Exception e)
            {
                if (!_stopped.IsCancellationRequested) Log.Error(e, "A scheduled task failed");
                return;
            }
        }
    }
}
