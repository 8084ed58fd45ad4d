namespace Dynamo.Remoting;

/// <summary>
/// Decides whether a thread asks its sockets again and again before it sleeps (docs/decisions/akka.md). To wake a processor that sleeps takes longer than a request does, above all in
/// a virtual machine. So a thread polls while messages follow each other closely, and while no other program wants its processor.
/// </summary>
internal sealed class Polling
{
    private const int MostTries = 150;
    private const int LeastTries = 30;

    // The mean is that of about so many turns.
    private const int TurnsInMean = 16;

    // A thread that sleeps answers later, so that the polls of its peers find nothing, and they sleep too. So a few polls in vain must not end polling.
    private const int MissesForgiven = 6;

    // Where polls find nothing, one wait in two to this power finds out whether that is still so.
    private const int MostDoublings = 6;

    // Stalls may take one part in so many of the time.
    private const int StallShare = 30;

    // Up to this length, turns are those of lone requests: the time to wake would be a large part of theirs. Beside longer turns it counts less, and polls only cost CPU.
    private static readonly TimeSpan ShortTurn = TimeSpan.FromMicroseconds(20);

    // A turn that takes longer counts as this one: it may be the only one.
    private static readonly TimeSpan LongestTurn = ShortTurn * 10;

    // A poll that takes so long has lost its processor to a thread that keeps it. One that sleeps gets it back much sooner.
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(1);

    // A few stalls in a row are forgiven, and no single one, such as that of a suspended machine, ends polling for long.
    private static readonly TimeSpan StallsForgiven = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan LongestStall = TimeSpan.FromMilliseconds(50);

    // Polls in vain, less those that found something since.
    private int _misses;
    private int _skipsLeft;
    private TimeSpan _madeUpAt;
    private TimeSpan _meanTurn = LongestTurn;

    /// <summary>Tries in the next poll: fewer, the longer the turns are. Each takes a microsecond of CPU or a few, and lets other threads run first.</summary>
    public int Tries => (int)Math.Clamp(MostTries * (ShortTurn / _meanTurn), LeastTries, MostTries);

    /// <param name="turn">The time that the thread took for what a wait had found.</param>
    public void Worked(TimeSpan turn) => _meanTurn += ((turn < LongestTurn ? turn : LongestTurn) - _meanTurn) / TurnsInMean;

    /// <summary>Call before each wait.</summary>
    /// <returns>True: poll, and call <see cref="Ended"/>. False: sleep at once.</returns>
    public bool Begins(TimeSpan now)
    {
        if (_madeUpAt - now > StallsForgiven) return false;
        if (_skipsLeft == 0) return true;
        _skipsLeft--;
        return false;
    }

    /// <param name="hasFound">A socket was ready before the tries were used up.</param>
    public void Ended(bool hasFound, TimeSpan began, TimeSpan now)
    {
        _misses = Math.Clamp(_misses + (hasFound ? -1 : 1), 0, MissesForgiven + MostDoublings);
        if (!hasFound && _misses > MissesForgiven) _skipsLeft = (1 << (_misses - MissesForgiven)) - 1;
        var took = now - began;
        if (took >= Stall) _madeUpAt = (_madeUpAt > now ? _madeUpAt : now) + ((took < LongestStall ? took : LongestStall) * StallShare);
    }
}
