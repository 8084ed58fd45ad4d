namespace Dynamo.Core.Requests;

/// <summary>
/// Tells when requests may have waited in a paused node's sockets for so long that their clients have resent them.
/// The late twin of an update would start the value's TTL again. A client that still waits retries the refused update.
/// </summary>
internal sealed class Standstill
{
    // A client's default time for one attempt.
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1);

    // Long enough to read the sockets' buffers, and no longer than a client's pause before it retries the same node.
    private static readonly TimeSpan Backlog = TimeSpan.FromMilliseconds(100);
    private TimeSpan _staleUntil;

    /// <param name="pause">The time since the coordinator last ran.</param>
    public void Woke(TimeSpan pause, TimeSpan now)
    {
        if (pause >= MinPause) _staleUntil = now + Backlog;
    }

    public bool MayBeStale(TimeSpan arrival) => arrival < _staleUntil;
}
