namespace Dynamo.Core.Links;

/// <summary>Limits a link's bytes in flight, so that a slow WAN queues for about a second, far below the timeout.</summary>
internal sealed class SendWindow(long maxBytes)
{
    public const int MinBytes = 32 << 10;

    private static readonly TimeSpan TargetDelay = TimeSpan.FromSeconds(1);

    private long _inFlight;

    public long Limit { get; private set; } = MinBytes;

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
