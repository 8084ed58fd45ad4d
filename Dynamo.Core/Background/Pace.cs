namespace Dynamo.Core.Background;

/// <summary>One step of work that moves much data: a chunk of a transfer, a page of a hand-off, a move of anti-entropy.</summary>
/// <param name="Took">Longer on a busy machine.</param>
/// <param name="Size">From 0, when nothing was moved, to 1 or more for a full step.</param>
public readonly record struct WorkStep(TimeSpan Took, double Size);

/// <summary>What such work may take while there are requests (docs/decisions/background-work.md).</summary>
/// <param name="Share">The share of the time that is work, up to 1.</param>
/// <param name="BusyPause">The least pause after a full step while no processor is spare.</param>
public sealed record WorkLimits(double Share, TimeSpan BusyPause);

/// <summary>The allowed speed of background work, and what it follows from.</summary>
/// <param name="Share">1: as fast as the settings say; 0.5: half as fast.</param>
/// <param name="P99Ms">99th percentile of foreground latency over the window, in milliseconds; 0 when there were no requests.</param>
/// <param name="Crowding">From 0, when a processor is spare for background work, to 1, when requests would wait for it.</param>
public sealed record Pace(double Share, double P99Ms, double Crowding = 0)
{
    public static readonly Pace Full = new(1, 0);

    // Intervals that are added after an exchange while no processor is spare.
    private const int BusyIntervals = 4;

    // A step that took seconds was held up by something, and did not work all that time.
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(10);

    /// <summary>Stretches a pause from the settings to this pace.</summary>
    public TimeSpan Stretch(TimeSpan pause) => pause / Share;

    /// <summary>How long work that moves much data rests after a step: it would take all that the processors can give. Not at all while there are no requests.</summary>
    public TimeSpan Rest(WorkStep step, WorkLimits limits) => Rest(step, limits, TimeSpan.Zero, LongestRest);

    /// <summary>
    /// As <see cref="Rest(WorkStep, WorkLimits)"/>, for work that has a pause in the settings: at least that. Slow steps make no more of it than the slowest pace does, since a new
    /// node may be what a busy cluster waits for.
    /// </summary>
    public TimeSpan PauseAfter(WorkStep step, WorkLimits limits, TimeSpan pause) => Rest(step, limits, Stretch(pause), pause / PaceController.MinShare);

    /// <summary>
    /// The pause between two exchanges of anti-entropy. While clients write, trees always differ, and each exchange walks them in vain. Without a spare processor, requests pay for that.
    /// </summary>
    /// <param name="walked">Of the last exchange: from 0, when all roots were equal, to 1 or more for a full walk.</param>
    /// <param name="interval">That of the settings.</param>
    public TimeSpan PauseAfterExchange(double walked, WorkLimits limits, TimeSpan interval)
    {
        var busy = limits.BusyPause == TimeSpan.Zero ? 0 : BusyIntervals * Hindrance(walked);
        return interval * Math.Max(1 / Share, 1 + busy);
    }

    /// <summary>The rest after a step for want of a spare processor, if the operator should know of it: the few keys that anti-entropy finds every day are no reason.</summary>
    public TimeSpan? NotablePause(WorkStep step, WorkLimits limits) => BusyPause(step, limits) is var pause && pause > limits.BusyPause / 2 ? pause : null;

    // The least rest after a step for want of a spare processor.
    private TimeSpan BusyPause(WorkStep step, WorkLimits limits) => limits.BusyPause * Hindrance(step.Size);

    // How much work of this size is in the way of requests, from 0 to 1.
    private double Hindrance(double size) => P99Ms == 0 ? 0 : Crowding * Math.Min(1, size);

    private TimeSpan Rest(WorkStep step, WorkLimits limits, TimeSpan least, TimeSpan most)
    {
        if (P99Ms == 0) return least;
        var forShare = Math.Clamp(Stretch(step.Took * ((1 / limits.Share) - 1)).Ticks, least.Ticks, most.Ticks);
        return new TimeSpan(Math.Max(forShare, BusyPause(step, limits).Ticks));
    }
}
