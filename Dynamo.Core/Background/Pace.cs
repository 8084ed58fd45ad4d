namespace Dynamo.Core.Background;

/// <summary>The allowed speed of background work, and what it follows from.</summary>
/// <param name="Share">1: as fast as the settings say; 0.5: half as fast.</param>
/// <param name="P99Ms">99th percentile of foreground latency over the window, in milliseconds; 0 when there were no requests.</param>
/// <param name="Crowding">From 0, when a processor is spare for background work, to 1, when requests would wait for it.</param>
internal sealed record Pace(double Share, double P99Ms, double Crowding = 0)
{
    public static readonly Pace Full = new(1, 0);

    // Missing replicas are a risk, so no load slows a bulk move further.
    private const double MinMoveShare = 0.125;

    // Intervals that are added after an exchange while no processor is spare.
    private const int BusyIntervals = 4;

    /// <summary>The part of dynamo.background.rate that bulk moves may use now.</summary>
    public double MoveShare => Math.Max(MinMoveShare, Share * (1 - Contention));

    // From 0 to 1: how much background work competes with requests for the CPU.
    private double Contention => P99Ms == 0 ? 0 : Crowding;

    /// <summary>Stretches a pause from the settings to this pace.</summary>
    public TimeSpan Stretch(TimeSpan pause) => pause / Share;

    /// <summary>
    /// The pause between two exchanges of anti-entropy. While clients write, trees always differ, and each exchange walks them in vain. Without a spare processor, requests pay for that.
    /// </summary>
    /// <param name="walked">Of the last exchange: from 0, when all roots were equal, to 1 or more for a full walk.</param>
    /// <param name="interval">That of the settings.</param>
    public TimeSpan PauseAfterExchange(double walked, TimeSpan interval) =>
        interval * Math.Max(1 / Share, 1 + (BusyIntervals * Contention * Math.Min(1, walked)));
}
