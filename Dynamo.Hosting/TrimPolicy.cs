namespace Dynamo.Hosting;

/// <summary>
/// Decides when to return free native memory to the system. A trim blocks allocations briefly, so it is done only near
/// the budget, and only after the process has grown. Not thread-safe.
/// </summary>
/// <param name="budget">dynamo.memory, in bytes.</param>
/// <param name="readRss">The resident bytes of the process.</param>
internal sealed class TrimPolicy(long budget, Func<long> readRss, Action trim)
{
    private long _minRssSinceTrim;

    public void Check()
    {
        var rss = readRss();
        _minRssSinceTrim = Math.Min(_minRssSinceTrim, rss);
        if (rss < budget / 4 * 3 || rss < _minRssSinceTrim + (budget / 64)) return;
        trim();
        _minRssSinceTrim = readRss();
    }
}
