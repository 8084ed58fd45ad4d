namespace Dynamo.Core.Requests;

/// <summary>
/// Puts with large values take turns while other clients have small requests: each takes a node as long as hundreds of those, which would all wait for it. A few
/// begin together, and a rest follows (docs/decisions/overload.md).
/// </summary>
/// <remarks>All times are from one monotonic clock.</remarks>
/// <param name="bytesAtOnce">Values of so many bytes, but at least one, are stored at a time.</param>
internal sealed class LargePuts(long bytesAtOnce)
{
    /// <summary>The size from which a value counts as large.</summary>
    public const int LeastBytes = 256 << 10;

    // Measured: with less, small requests are half as many; with more, large puts are, and small requests gain little.
    private const double RestsPerWork = 6;
    private static readonly TimeSpan LongestRest = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(500);

    // So long after its last answer a client still counts, give or take what it is noted by.
    private static readonly TimeSpan Remembered = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Noted = TimeSpan.FromMilliseconds(10);

    // Of the puts under way, since the first of them began.
    private TimeSpan _began;
    private object? _client;
    private long _bytes;
    private int _underWay;

    private TimeSpan _restsUntil;
    private TimeSpan _sawOthers = TimeSpan.MinValue / 2;

    /// <summary>The time at which a put has waited enough: after half a second, or a quarter of the time that it has.</summary>
    public static TimeSpan LimitOf(TimeSpan came, TimeSpan deadline) => (deadline - came) / 4 is var share && share < LongestWait ? came + share : came + LongestWait;

    /// <param name="limit">See <see cref="LimitOf"/>.</param>
    public bool MayBegin(int valueBytes, TimeSpan limit, TimeSpan now) =>
        !HasOthers(now) || (_underWay == 0 ? now >= _restsUntil : _bytes + valueBytes <= bytesAtOnce) || now >= limit;

    public void Began(object client, int valueBytes, TimeSpan now)
    {
        if (_underWay++ == 0) (_began, _bytes) = (now, 0);
        _client = client;
        _bytes += valueBytes;
    }

    /// <summary>The client has its answer.</summary>
    public void Ended(TimeSpan now)
    {
        if (--_underWay > 0) return;
        var rest = RestsPerWork * (now - _began);
        _restsUntil = now + (rest < LongestRest ? rest : LongestRest);
    }

    /// <summary>A client had an answer to a small request.</summary>
    public void AnsweredSmall(object client, TimeSpan now)
    {
        if (now - Noted >= _sawOthers && !client.Equals(_client)) _sawOthers = now;
    }

    private bool HasOthers(TimeSpan now) => now - Remembered < _sawOthers;
}
