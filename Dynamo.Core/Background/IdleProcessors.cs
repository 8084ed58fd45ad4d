namespace Dynamo.Core.Background;

/// <summary>How many of the processors that a node may use had nothing to do lately.</summary>
/// <param name="Idle">On average; from 0 to <paramref name="All"/>.</param>
internal readonly record struct IdleProcessors(double Idle, int All)
{
    /// <summary>Enough for background work.</summary>
    public static readonly IdleProcessors Spare = new(Idle: 2, All: 2);

    /// <summary>
    /// See <see cref="Pace.Crowding"/>: 0 from one and a half idle processors on, and 1 up to one. Requests that wait for each other leave nearly one idle, and need it at
    /// once when they go on. A node with a single processor needs half as much.
    /// </summary>
    public double Crowding => Math.Clamp(3 - (4 * Idle / Math.Min(2, All)), 0, 1);
}
