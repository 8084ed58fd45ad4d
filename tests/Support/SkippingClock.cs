using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Dynamo.Tests.Support;

/// <summary>
/// The usual scheduler, with a monotonic clock that a test can put forward. Timers keep their pace. With
/// <see cref="Patient"/> or <see cref="Stopped"/>, a busy machine lets no timeout run out.
/// </summary>
public sealed class SkippingClock(Config config, ILoggingAdapter log) : IScheduler, IAdvancedScheduler, IDisposable
{
    // Shorter delays are pauses.
    private static readonly TimeSpan MinTimeoutOfAsk = TimeSpan.FromMilliseconds(100);

    private readonly IScheduler _usual = new HashedWheelTimerScheduler(config, log);
    private readonly ConcurrentQueue<(TimeSpan Due, Action Run, ICancelable Timer)> _timeouts = [];
    private readonly bool _isStopped = config.GetBoolean("skipping-clock.stopped");
    private readonly TimeSpan _minTimeout = config.GetTimeSpan("skipping-clock.min-timeout", TimeSpan.Zero);
    private long _skippedTicks;
    private volatile bool _isWithoutPeriodic;

    public static Config Config { get; } = $"akka.scheduler.implementation = \"{typeof(SkippingClock).AssemblyQualifiedName}\"";

    /// <summary>Asks time out by <see cref="SkipAndExpireAsks"/>, or after a minute, so that a broken test still ends.</summary>
    public static Config Patient { get; } = Config.WithFallback("skipping-clock.min-timeout = 1m");

    /// <summary>As <see cref="Patient"/>, and the monotonic clock moves only when the test skips time.</summary>
    public static Config Stopped { get; } = Patient.WithFallback("skipping-clock.stopped = on");

    public TimeSpan MonotonicClock =>
        (_isStopped ? TimeSpan.FromMinutes(1) : _usual.MonotonicClock) + TimeSpan.FromTicks(Interlocked.Read(ref _skippedTicks));

    public TimeSpan HighResMonotonicClock => _usual.HighResMonotonicClock;

    public DateTimeOffset Now => _usual.Now;

    public IAdvancedScheduler Advanced => this;

    /// <param name="system">Made with <see cref="Config"/>.</param>
    public static void Skip(ActorSystem system, TimeSpan time) => Interlocked.Add(ref ((SkippingClock)system.Scheduler)._skippedTicks, time.Ticks);

    /// <summary>One step of a wait for something that only time brings.</summary>
    public static bool SkipUnless(ActorSystem system, bool isDone)
    {
        if (!isDone) Skip(system, TimeSpan.FromMilliseconds(200));
        return isDone;
    }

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
        _usual.Advanced.ScheduleOnce(delay >= MinTimeoutOfAsk && delay < _minTimeout ? _minTimeout : delay, action, cancelable);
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
