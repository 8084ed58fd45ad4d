namespace Dynamo.Core.Links;

/// <summary>Limits a link's bytes in flight, so that a slow WAN queues for about a second, far below the timeout.</summary>
internal sealed class SendWindow(long maxBytes)
{
    public const int MinBytes = 32 << 10;

    // The slowest link that counts as up: about 128 kbit/s. The transport closes a connection that is silent for longer.
    private const int MinBytesPerSecond = 16 << 10;
    private const int MaxAllowanceSeconds = 30;

    private static readonly TimeSpan TargetDelay = TimeSpan.FromSeconds(1);

    private long _inFlight;

    public long Limit { get; private set; } = MinBytes;

    /// <summary>The time that a message beyond the window may take on a slow link. Heartbeats wait behind it.</summary>
    public TimeSpan Allowance => AllowanceFor(_inFlight > Limit ? _inFlight : 0);

    public static TimeSpan AllowanceFor(long bytes) =>
        TimeSpan.FromSeconds(bytes <= MinBytes ? 0 : Math.Min(bytes / MinBytesPerSecond, MaxAllowanceSeconds));

    /// <summary>A message that is larger than the window travels alone.</summary>
    public bool TryTake(long bytes)
    {
        if (_inFlight > 0 && _inFlight + bytes > Limit) return false;
        _inFlight += bytes;
        return true;
    }

    /// <param name="delay">Until the response or the timeout.</param>
    public void Release(long bytes, TimeSpan delay)
    {
        // Only a window that is in use grows: light traffic says nothing about the bandwidth.
        var growth = 4 * _inFlight >= Limit ? bytes : 0;
        Limit = Math.Clamp(delay > TargetDelay ? Limit / 2 : Limit + growth, MinBytes, maxBytes);
        _inFlight -= bytes;
    }
}
