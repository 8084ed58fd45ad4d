using Dynamo.Core.Background;

namespace Dynamo.Actors.Background;

/// <summary>
/// Shares the pace of background work among the node's actors. The coordinator measures the foreground with its own
/// <see cref="PaceController"/> and publishes the result here. Thread-safe.
/// </summary>
/// <param name="target">See <see cref="Target"/>.</param>
/// <param name="moveRate">See <see cref="MoveRate"/>.</param>
/// <param name="processors">See <see cref="MeasureProcessors"/>.</param>
public sealed class BackgroundPace(TimeSpan target, long moveRate, Func<IdleProcessors> processors)
{
    private readonly Lock _lock = new();
    private readonly MoveThrottle _throttle = new();
    private volatile Pace _now = Pace.Full;
    private long _moveRate = moveRate;

    /// <summary>Foreground latency (p99) from which background work yields.</summary>
    public TimeSpan Target => target;

    public Pace Now => _now;

    /// <summary>The limit of transfers, refills, repairs and hinted handoff together, in bytes per second.</summary>
    public long MoveRate { get => Volatile.Read(ref _moveRate); set => Volatile.Write(ref _moveRate, value); }

    /// <summary>Since the last call. Called only by the coordinator.</summary>
    public IdleProcessors MeasureProcessors() => processors();

    /// <summary>Called once a second, only by the coordinator.</summary>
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
