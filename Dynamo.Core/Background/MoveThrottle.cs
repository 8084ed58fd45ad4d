namespace Dynamo.Core.Background;

/// <summary>A token bucket that all bulk moves of a node share. Not thread-safe.</summary>
internal sealed class MoveThrottle
{
    // A record costs about as much CPU as this many bytes, however small it is.
    private const int MinRecordBytes = 512;

    // Unused time that is saved up. It makes up for timers that fire late.
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(100);

    private TimeSpan _paidUntil;
    private double _bytesPerSecond;

    /// <returns>The pause before the next step of the move that has just moved these records.</returns>
    public TimeSpan Charge(int records, long bytes, double bytesPerSecond, TimeSpan now)
    {
        if (records == 0) return TimeSpan.Zero;
        // The debt is in bytes, so a new rate changes the time to pay it.
        if (_paidUntil > now) _paidUntil = now + ((_paidUntil - now) * (_bytesPerSecond / bytesPerSecond));
        _bytesPerSecond = bytesPerSecond;
        if (_paidUntil < now - Burst) _paidUntil = now - Burst;
        _paidUntil += TimeSpan.FromSeconds(Math.Max(bytes, (long)records * MinRecordBytes) / bytesPerSecond);
        return _paidUntil > now ? _paidUntil - now : TimeSpan.Zero;
    }
}
