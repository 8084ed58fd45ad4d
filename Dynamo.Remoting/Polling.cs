namespace Dynamo.Remoting;

/// <summary>
/// Decides whether a thread asks its sockets again and again before it sleeps (docs/decisions/0041). To wake a processor that sleeps takes longer than a request does, above all in
/// a virtual machine. So a thread polls while messages follow each other closely, and while no other program wants its processor.
/// </summary>
internal sealed class Polling
{
    /// <summary>Tries in one poll. Each takes a microsecond of CPU or a few, and lets other threads run first.</summary>
    public const int Tries = 50;

    // Where polls find nothing, one wait in so many finds out whether that is still so.
    private const int MostSkipped = 63;

    // Stalls may take one part in so many of the time.
    private const int StallShare = 30;

    // A poll that takes so long has lost its processor to a thread that keeps it. One that sleeps gets it back much sooner.
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(1);

    // A few stalls in a row are forgiven, and no single one, such as that of a suspended machine, ends polling for long.
    private static readonly TimeSpan Forgiven = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan LongestStall = TimeSpan.FromMilliseconds(50);
    private int _skipped;
    private int _skipsLeft;
    private TimeSpan _madeUpAt;

    /// <summary>Call before each wait.</summary>
    /// <returns>True: poll, and call <see cref="Ended"/>. False: sleep at once.</returns>
    public bool Begins(TimeSpan now)
    {
        if (_madeUpAt - now > Forgiven) return false;
        if (_skipsLeft == 0) return true;
        _skipsLeft--;
        return false;
    }

    /// <param name="hasFound">A socket was ready before the tries were used up.</param>
    public void Ended(bool hasFound, TimeSpan began, TimeSpan now)
    {
        if (hasFound) _skipped /= 2;
        else (_skipsLeft, _skipped) = (_skipped, Math.Min((2 * _skipped) + 1, MostSkipped));
        var took = now - began;
        if (took >= Stall) _madeUpAt = (_madeUpAt > now ? _madeUpAt : now) + ((took < LongestStall ? took : LongestStall) * StallShare);
    }
}
