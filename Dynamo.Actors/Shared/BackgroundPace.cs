using Dynamo.Core.Background;

namespace Dynamo.Actors.Shared;

/// <summary>
/// Publishes the pace of background work to the node's actors. The coordinator measures the foreground with its own <see cref="PaceController"/>
/// and writes the result here. The pace is immutable, so readers on other threads never see a torn value.
/// </summary>
/// <param name="target">See <see cref="Target"/>.</param>
/// <param name="processors">See <see cref="MeasureProcessors"/>.</param>
public sealed class BackgroundPace(TimeSpan target, WorkLimits limits, Func<IdleProcessors>? processors = null)
{
    private volatile Pace _now = Pace.Full;

    /// <summary>Foreground latency (p99) from which background work yields.</summary>
    public TimeSpan Target => target;

    public Pace Now => _now;

    /// <summary>Since the last call; null: this node does not measure them. Called only by the coordinator.</summary>
    public IdleProcessors? MeasureProcessors() => processors?.Invoke();

    /// <summary>Called only by the coordinator.</summary>
    public void Publish(Pace pace) => _now = pace;

    /// <inheritdoc cref="Pace.Stretch"/>
    public TimeSpan Stretch(TimeSpan pause) => _now.Stretch(pause);

    /// <inheritdoc cref="Pace.Rest(WorkStep, WorkLimits)"/>
    public TimeSpan Rest(WorkStep step) => _now.Rest(step, limits);

    /// <inheritdoc cref="Pace.PauseAfter"/>
    /// <param name="peerP99Ms">See <see cref="Pace.P99Ms"/>; of another node that the work delays. Its requests count as this node's do.</param>
    public TimeSpan PauseAfter(WorkStep step, TimeSpan pause, double peerP99Ms = 0)
    {
        var now = _now;
        return (now with { P99Ms = Math.Max(now.P99Ms, peerP99Ms) }).PauseAfter(step, limits, pause);
    }
}
