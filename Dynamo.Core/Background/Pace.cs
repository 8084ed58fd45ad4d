namespace Dynamo.Core.Background;

/// <summary>The allowed speed of background work, and the latency behind it.</summary>
/// <param name="Share">1: as fast as the settings say; 0.5: half as fast.</param>
/// <param name="P99Ms">99th percentile of foreground latency over the window, in milliseconds; 0 when there were no requests.</param>
public sealed record Pace(double Share, double P99Ms)
{
    public static readonly Pace Full = new(1, 0);

    // A step that took seconds was held up by something, and did not work all that time.
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Into how many parts a chunk that a node receives or hands off is divided, and the pause after it. Requests wait while a node encodes, stores or drops a part,
    /// so the parts are small while there are requests, and large when only speed matters.
    /// </summary>
    public int Parts => P99Ms == 0 ? 1 : 4;

    /// <summary>Stretches a pause from the settings to this pace.</summary>
    public TimeSpan Stretch(TimeSpan pause) => pause / Share;

    /// <summary>How long work that moves much data rests after a step: it would take all that the processors can give. Not at all while there are no requests.</summary>
    /// <param name="took">How long the step took: longer on a busy machine.</param>
    /// <param name="workShare">The share of the time that is work, up to 1.</param>
    public TimeSpan Rest(TimeSpan took, double workShare)
    {
        if (P99Ms == 0) return TimeSpan.Zero;
        var rest = Stretch(took * ((1 / workShare) - 1));
        return rest < LongestRest ? rest : LongestRest;
    }

    /// <summary>As <see cref="Rest"/>, for work that has a pause in the settings: at least that, and at most what the slowest pace makes of it. A new node may be what a busy cluster waits for.</summary>
    public TimeSpan PauseAfter(TimeSpan took, double workShare, TimeSpan pause)
    {
        var (least, most) = (Stretch(pause), pause / PaceController.MinShare);
        return new TimeSpan(Math.Clamp(Rest(took, workShare).Ticks, least.Ticks, most.Ticks));
    }
}
