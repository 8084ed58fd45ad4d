using Akka.Actor;
using Dynamo.Actors.Membership;

namespace Dynamo.Actors.Coordinator;

/// <summary>The time of the coordinator's turn, read at most once in it: a turn may serve a hundred requests, and each reading costs as much as finding a record.</summary>
internal sealed class TurnClock(IScheduler scheduler)
{
    private TimeSpan? _now;
    private long? _nowMs;
    private long? _wallMs;

    public ExpiryClock Expiry { get; } = new(scheduler);

    /// <summary>On the scheduler's monotonic clock.</summary>
    public TimeSpan Now => _now ??= scheduler.MonotonicClock;

    /// <inheritdoc cref="ExpiryClock.NowMs"/>
    public long NowMs => _nowMs ??= Expiry.NowMs;

    /// <summary>The own wall clock, for last-write-wins stamps: milliseconds since 1970.</summary>
    public long WallMs => _wallMs ??= scheduler.Now.ToUnixTimeMilliseconds();

    public void BeginTurn() => (_now, _nowMs, _wallMs) = (null, null, null);
}
