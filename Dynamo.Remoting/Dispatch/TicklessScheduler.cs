using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>
/// A scheduler whose thread sleeps until a task is due, while Akka.NET's timer wheel wakes the thread pool at every tick.
/// As there, tasks run on ticks of akka.scheduler.tick-duration, one at a time, and must not block.
/// </summary>
internal sealed class TicklessScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private static readonly long StartedAt = TimeProvider.System.GetTimestamp();

    // Also the lock of all state. Tasks of one tick run in the order in which they were scheduled.
    private readonly PriorityQueue<Entry, (long DueMs, long Number)> _entries = new();
    private readonly long _tickMs = Math.Max(1, (long)config.GetTimeSpan("akka.scheduler.tick-duration").TotalMilliseconds);
    private long _scheduled;
    private long _wakeAtMs;
    private bool _isStopped;

    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(StartedAt);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    private long NowMs => (long)MonotonicClock.TotalMilliseconds;

    /// <summary>Runs pending one-off tasks early: they time out asks and stop dispatcher threads.</summary>
    public void Dispose()
    {
        lock (_entries)
        {
            _isStopped = true;
            Monitor.Pulse(_entries);
        }
    }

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
        lock (_entries)
        {
            if (_isStopped) throw new SchedulerException("the scheduler is shut down");
            if (_scheduled == 0) new Thread(Run) { Name = "scheduler", IsBackground = true }.UnsafeStart();
            var dueMs = Enqueue(new Entry(task, interval, cancelable), NowMs + 1, delay);
            if (dueMs >= _wakeAtMs) return;
            _wakeAtMs = dueMs;
            Monitor.Pulse(_entries);
        }
    }

    private long Enqueue(Entry entry, long fromMs, TimeSpan delay)
    {
        var dueMs = (fromMs + (long)Math.Ceiling(delay.TotalMilliseconds) + _tickMs - 1) / _tickMs * _tickMs;
        _entries.Enqueue(entry, (dueMs, _scheduled++));
        return dueMs;
    }

    private void Run()
    {
        while (AwaitNext() is { } task)
        {
            try
            {
                task();
            }
            catch (Exception e)
            {
                if (!_isStopped) Log.Error(e, "A scheduled task failed");
            }
        }
    }

    /// <returns>Null: the scheduler has stopped, and no task is left.</returns>
    private Action? AwaitNext()
    {
        lock (_entries)
        {
            while (_entries.Count > 0 || !_isStopped)
            {
                var nowMs = NowMs;
                _wakeAtMs = _entries.TryPeek(out var entry, out var place) ? place.DueMs : long.MaxValue;
                var isDropped = entry.Cancelable?.IsCancellationRequested == true
                    || (_isStopped && entry.Interval is not null);
                if (!isDropped && !_isStopped && _wakeAtMs > nowMs)
                {
                    Monitor.Wait(_entries, (int)Math.Min(_wakeAtMs - nowMs, int.MaxValue));
                    continue;
                }

                _entries.Dequeue();
                if (isDropped) continue;
                // From the current tick, so that a process that was paused repeats no task to catch up.
                if (entry.Interval is { } interval) Enqueue(entry, nowMs - (nowMs % _tickMs), interval);
                return entry.Task;
            }

            return null;
        }
    }

    private readonly record struct Entry(Action Task, TimeSpan? Interval, ICancelable? Cancelable);
}
