using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Dynamo.Tests.Support;

/// <summary>
/// The usual scheduler, with a monotonic clock that a test can put forward. So a test keeps its timeouts long and lets exactly one run out: a short one also runs out whenever the
/// machine is busy. Timers keep their pace.
/// </summary>
public sealed class SkippingClock(Config config, ILoggingAdapter log) : IScheduler, IAdvancedScheduler, IDisposable
{
    private readonly IScheduler _usual = new HashedWheelTimerScheduler(config, log);
    private readonly ConcurrentQueue<(TimeSpan Due, Action Run, ICancelable Timer)> _timeouts = [];
    private long _skippedTicks;
    private volatile bool _isWithoutPeriodic;

    public static Config Config { get; } = $"akka.scheduler.implementation = \"{typeof(SkippingClock).AssemblyQualifiedName}\"";

    public TimeSpan MonotonicClock => _usual.MonotonicClock + TimeSpan.FromTicks(Interlocked.Read(ref _skippedTicks));

    public TimeSpan HighResMonotonicClock => _usual.HighResMonotonicClock;

    public DateTimeOffset Now => _usual.Now;

    public IAdvancedScheduler Advanced => this;

    /// <param name="system">Made with <see cref="Config"/>.</param>
    public static void Skip(ActorSystem system, TimeSpan time) => Interlocked.Add(ref ((SkippingClock)system.Scheduler)._skippedTicks, time.Ticks);

    /// <summary>As <see cref="Skip"/>, and asks that are due by then time out.</summary>
    public static void SkipAndExpireAsks(ActorSystem system, TimeSpan time)
    {
        var clock = (SkippingClock)system.Scheduler;
        Skip(system, time);
        foreach (var (due, run, timer) in clock._timeouts)
        {
            if (due > clock.MonotonicClock || timer.IsCancellationRequested) continue;
            timer.Cancel();
            run();
        }
    }

    /// <summary>Periodic timers that actors start from now on never fire: the test sends their messages when it wants them.</summary>
    /// <inheritdoc cref="Skip"/>
    public static void StopPeriodicTimers(ActorSystem system) => ((SkippingClock)system.Scheduler)._isWithoutPeriodic = true;

    public void ScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender) => _usual.ScheduleTellOnce(delay, receiver, message, sender);

    public void ScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        _usual.ScheduleTellOnce(delay, receiver, message, sender, cancelable);

    public void ScheduleTellRepeatedly(TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender) =>
        _usual.ScheduleTellRepeatedly(initialDelay, interval, receiver, message, sender);

    public void ScheduleTellRepeatedly(TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable)
    {
        if (!_isWithoutPeriodic) _usual.ScheduleTellRepeatedly(initialDelay, interval, receiver, message, sender, cancelable);
    }

    public void ScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable)
    {
        if (cancelable is not null) _timeouts.Enqueue((MonotonicClock + delay, action, cancelable));
        _usual.Advanced.ScheduleOnce(delay, action, cancelable);
    }

    public void ScheduleOnce(TimeSpan delay, Action action) =>
        _usual.Advanced.ScheduleOnce(delay, action);

    public void ScheduleOnce(TimeSpan delay, IRunnable action) =>
        _usual.Advanced.ScheduleOnce(delay, action);

    public void ScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        _usual.Advanced.ScheduleOnce(delay, action, cancelable);

    public void ScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action) =>
        _usual.Advanced.ScheduleRepeatedly(initialDelay, interval, action);

    public void ScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        _usual.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    public void ScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action) =>
        _usual.Advanced.ScheduleRepeatedly(initialDelay, interval, action);

    public void ScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        _usual.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    public void Dispose() => ((IDisposable)_usual).Dispose();
}
