namespace Dynamo.Core.Calls;

/// <summary>
/// What a client does when the nodes refuse its requests for want of capacity: it refuses most of them itself, so that the nodes' time goes to requests that
/// they answer. Google's SRE book, "Handling Overload", client-side throttling.
/// </summary>
internal sealed class Throttle
{
    // For each request that the nodes take, so many are sent: enough to see at once when they take more.
    private const double SentPerTaken = 2;

    // What happened so long ago counts half.
    private static readonly TimeSpan HalfLife = TimeSpan.FromMilliseconds(250);

    // A client with few requests sends them: a refusal or two say little about the next one.
    private const double Few = 10;
    private double _ended;
    private double _taken;
    private TimeSpan _agedAt;

    /// <summary>Whether to send the next request.</summary>
    /// <param name="chance">From 0 to 1, drawn for this request.</param>
    public bool Admits(double chance, TimeSpan now)
    {
        Age(now);
        return chance >= (_ended - (SentPerTaken * _taken)) / (_ended + Few);
    }

    /// <summary>Notes the end of a request.</summary>
    /// <param name="isOverload">The nodes refused it for want of capacity, or it was not sent because they would have.</param>
    public void Ended(bool isOverload, TimeSpan now)
    {
        Age(now);
        _ended++;
        if (!isOverload) _taken++;
    }

    private void Age(TimeSpan now)
    {
        // Not for each request: the power costs more than the rest.
        if (now - _agedAt <= HalfLife / 20) return;
        var left = Math.Pow(0.5, (now - _agedAt) / HalfLife);
        (_ended, _taken, _agedAt) = (_ended * left, _taken * left, now);
    }
}
