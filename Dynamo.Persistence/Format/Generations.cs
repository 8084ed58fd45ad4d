namespace Dynamo.Persistence.Format;

/// <summary>
/// An offset is a position in the order plus a generation. Generations follow a clock that ticks faster than events
/// arrive, so they exceed also the offsets that a restore has lost. The first does too: a backup may predate the order.
/// </summary>
internal static class Generations
{
    // More than the events of any generation.
    private const long Jump = 1L << 40;
    private static readonly DateTime Start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public static long After(long generation, long utcTicks)
    {
        var microseconds = (utcTicks - Start.Ticks) / TimeSpan.TicksPerMicrosecond;
        // A clock that is behind still tells two restores of one backup apart.
        return microseconds > generation ? microseconds : generation + Jump + (microseconds & (Jump - 1));
    }
}
