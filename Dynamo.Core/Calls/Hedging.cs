namespace Dynamo.Core.Calls;

/// <summary>
/// Decides when a get that is late goes to a second replica too, so that one slow node does not make the slowest requests. Only a small share of gets may, since
/// a cluster that is slow as a whole must not get more work: the delay is such that half of the budget is enough in calm times, and the rest is saved for the
/// moment in which a node stalls.
/// </summary>
internal sealed class Hedging
{
    // One get changes the delay by half of itself at most.
    private const double Step = 0.5;

    // So many gets may go twice at once after calm times.
    private const double MaxSaved = 10;
    private readonly double _budget;
    private readonly TimeSpan _longest;
    private double _saved;

    /// <param name="budget">The largest share of gets that are sent twice, from 0 (none) to 1.</param>
    /// <param name="longest">The delay to begin with, and the upper bound.</param>
    public Hedging(double budget, TimeSpan longest) => (_budget, _longest, Delay) = (budget, longest, longest);

    /// <summary>How long a get waits for its first node before it goes to a second one: with a budget of 2 %, the 99th percentile of what gets take.</summary>
    public TimeSpan Delay { get; private set; }

    /// <summary>A get was answered.</summary>
    public void Answered(TimeSpan after)
    {
        // With a share of 1 %, a later answer moves the delay up 99 times as far as an earlier one moves it down: it rests where one of 100 is later.
        var late = _budget / 2;
        var next = Delay * (after > Delay ? 1 + (Step * (1 - late)) : 1 - (Step * late));
        Delay = next < _longest ? next : _longest;
        _saved = Math.Min(_saved + _budget, MaxSaved);
    }

    /// <returns>False: the budget is used up.</returns>
    public bool TrySpend()
    {
        if (_saved < 1) return false;
        _saved--;
        return true;
    }
}
