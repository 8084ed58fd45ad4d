using Dynamo.Core.Measurement;

namespace Dynamo.Core.Background;

/// <summary>
/// Gives background work what the foreground leaves (section 6.5 of the paper): halves the share of background work when the 99th percentile of
/// foreground latency over a window is above the target, and raises it step by step when it is not.
/// </summary>
/// <param name="target">Foreground latency (p99) from which background work yields.</param>
internal sealed class PaceController(TimeSpan target)
{
    /// <summary>Background work never stops: its repairs keep data safe.</summary>
    public const double MinShare = 1.0 / 8;

    private const int WindowTicks = 10;
    private const double Step = 0.1;

    private readonly Queue<(long[] Latencies, double Crowding)> _window = [];
    private long[] _now = new long[LatencyClasses.BoundsMs.Length];

    /// <summary>The pace since the last tick.</summary>
    public Pace Pace { get; private set; } = Pace.Full;

    /// <summary>Thread-safe.</summary>
    public void Record(TimeSpan latency) => Interlocked.Increment(ref _now[LatencyClasses.Of(latency)]);

    /// <summary>Call once a second.</summary>
    /// <param name="processors">In that second.</param>
    /// <returns>The new pace.</returns>
    public Pace Tick(IdleProcessors processors)
    {
        _window.Enqueue((_now, processors.Crowding));
        if (_window.Count > WindowTicks) _window.Dequeue();
        _now = new long[_now.Length];
        var all = new long[_now.Length];
        foreach (var tick in _window)
            for (var c = 0; c < all.Length; c++) all[c] += tick.Latencies[c];
        var p99Ms = LatencyClasses.PercentileMs(all, 0.99);
        Pace = new Pace(p99Ms > target.TotalMilliseconds ? Math.Max(MinShare, Pace.Share / 2) : Math.Min(1, Pace.Share + Step), p99Ms, _window.Average(tick => tick.Crowding));
        return Pace;
    }
}
