using Dynamo.Core.Background;

namespace Dynamo.Actors.Background;

/// <summary>
/// Shares the pace of background work among the node's actors. Coordinators record their latencies here.
/// Thread-safe.
/// </summary>
/// <param name="target">Foreground latency (p99) from which background work yields.</param>
/// <param name="moveRate">See <see cref="MoveRate"/>.</param>
/// <param name="processors">Measures idle CPUs since its last call.</param>
internal sealed class BackgroundPace(TimeSpan target, long moveRate, Func<IdleProcessors> processors)
{
    private readonly Lock _lock = new();
    private readonly MoveThrottle _throttle = new();
    private readonly PaceController _controller = new(target);
    private volatile Pace _now = Pace.Full;
    private long _moveRate = moveRate;

    public Pace Now => _now;

    /// <summary>The limit of transfers, refills, repairs and hinted handoff together, in bytes per second.</summary>
    public long MoveRate { get => Volatile.Read(ref _moveRate); set => Volatile.Write(ref _moveRate, value); }

    public void Record(TimeSpan latency) => _controller.Record(latency);

    /// <summary>Adapts the pace. Call once a second, from one actor.</summary>
    public void Tick() => Publish(_controller.Tick(processors()));

    public void Publish(Pace pace) => _now = pace;

    /// <inheritdoc cref="Pace.Stretch"/>
    public TimeSpan Stretch(TimeSpan pause) => _now.Stretch(pause);

    /// <inheritdoc cref="MoveThrottle.Charge"/>
    /// <param name="peer">The pace of the node at the other end, whose requests the move delays too.</param>
    public TimeSpan Charge(int records, long bytes, TimeSpan now, Pace? peer = null)
    {
        var (own, other) = (_now, peer ?? Pace.Full);
        var both = own with { Share = Math.Min(own.Share, other.Share), P99Ms = Math.Max(own.P99Ms, other.P99Ms) };
        lock (_lock) return _throttle.Charge(records, bytes, MoveRate * both.MoveShare, now);
    }

    /// <inheritdoc cref="Pace.PauseAfterExchange"/>
    public TimeSpan PauseAfterExchange(double walked, TimeSpan interval) => _now.PauseAfterExchange(walked, interval);
}
