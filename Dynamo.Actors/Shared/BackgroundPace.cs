using Dynamo.Core.Background;

namespace Dynamo.Actors.Shared;

/// <summary>
/// Publishes the pace of background work to the node's actors. The coordinator measures the foreground with its own <see cref="PaceController"/>
/// and writes the result here. The pace is immutable, so readers on other threads never see a torn value.
/// </summary>
/// <param name="target">See <see cref="Target"/>.</param>
/// <param name="processors">See <see cref="MeasureProcessors"/>.</param>
public sealed class BackgroundPace(TimeSpan target, WorkLimits limits, Func<IdleProcessors> processors)
{
    // The warning outlasts a pause by so many seconds: between two pauses lie a step, and perhaps a comparison.
    private const int WarnedLonger = 5;
    private volatile Pace _now = Pace.Full;

    // Counted by the calls of Publish.
    private volatile int _second;
    private volatile int _warnedUntil;

    /// <summary>Foreground latency (p99) from which background work yields.</summary>
    public TimeSpan Target => target;

    public Pace Now => _now;

    /// <summary>For the node's status; null: no work waits for a processor.</summary>
    public string? Warning => _second < _warnedUntil ? "a repair or a transfer is slow: there are requests, and no processor is spare (dynamo.background.busy-pause)" : null;

    /// <summary>Since the last call. Called only by the coordinator.</summary>
    public IdleProcessors MeasureProcessors() => processors();

    /// <summary>Called once a second, only by the coordinator.</summary>
    public void Publish(Pace pace) => (_now, _second) = (pace, _second + 1);

    /// <inheritdoc cref="Pace.Stretch"/>
    public TimeSpan Stretch(TimeSpan pause) => _now.Stretch(pause);

    /// <inheritdoc cref="Pace.Rest(WorkStep, WorkLimits)"/>
    public TimeSpan Rest(WorkStep step) => Noted(_now, step).Rest(step, limits);

    /// <inheritdoc cref="Pace.PauseAfter"/>
    /// <param name="peerP99Ms">See <see cref="Pace.P99Ms"/>; of another node that the work delays. Its requests count as this node's do.</param>
    public TimeSpan PauseAfter(WorkStep step, TimeSpan pause, double peerP99Ms = 0)
    {
        var now = _now;
        return Noted(now with { P99Ms = Math.Max(now.P99Ms, peerP99Ms) }, step).PauseAfter(step, limits, pause);
    }

    /// <inheritdoc cref="Pace.PauseAfterExchange"/>
    public TimeSpan PauseAfterExchange(double walked, TimeSpan interval) => _now.PauseAfterExchange(walked, limits, interval);

    private Pace Noted(Pace pace, WorkStep step)
    {
        if (pace.NotablePause(step, limits) is { } pause) _warnedUntil = _second + (int)pause.TotalSeconds + WarnedLonger;
        return pace;
    }
}
