namespace Dynamo.Core.Requests;

/// <summary>
/// How many requests a node coordinates, or a client has in flight, at a time. More than can be answered would only wait, until their clients have given up.
/// As TCP's window, the limit rises with each answer at first, is halved when half of the requests take longer than the target or one is refused, and rises step by
/// step from then on. Beyond its usual value it rises only as far as it is used: a sudden load finds it low.
/// </summary>
/// <remarks>All times are from one monotonic clock.</remarks>
/// <param name="least">The limit never falls below this.</param>
/// <param name="usual">The limit at first, and after a while of little load.</param>
/// <param name="max">The highest limit, while many requests are fast.</param>
/// <param name="target">The time that half of the requests should not exceed, at least 100 ms.</param>
internal sealed class Capacity(int least, int usual, int max, TimeSpan target)
{
    private const double Fall = 0.97;

    // Of the usual limit, each step. All rise by the same: one that was cut more often than others would else never catch up with them.
    private const double Rise = 0.01;

    // Requests that began within the same step are judged together: when most of them are still open, they show how long requests take before the first answer comes.
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);
    private readonly Cohort[] _cohorts = new Cohort[128];
    private double _limit = usual;

    // Up to here the limit rises with each answer: as high it was, or may be, without harm.
    private double _proven = max;
    private long _cutAt;
    private long _now;

    public int Limit => (int)_limit;

    public int InFlight { get; private set; }

    public void Began(TimeSpan now)
    {
        InFlight++;
        ref var cohort = ref CohortOf(StepOf(now));
        if (cohort.Step != StepOf(now)) cohort = new Cohort { Step = StepOf(now) };
        cohort.Begun++;
        cohort.Open++;
    }

    /// <summary>A request is over.</summary>
    /// <param name="isAnswered">False: refused, or passed on to another node. Its time does not show how busy the nodes are.</param>
    public void Ended(TimeSpan began, bool isAnswered)
    {
        if (isAnswered && InFlight > _limit / 2) _limit = Math.Min(max, _limit + (_limit < _proven ? 1 : 1 / _limit));
        InFlight--;
        ref var cohort = ref CohortOf(StepOf(began));
        if (cohort.Step != StepOf(began)) return;
        cohort.Open--;
        if (!isAnswered) cohort.Begun--;
    }

    /// <summary>Some requests will never end. Their ages are unknown, so no earlier request adapts the limit any more.</summary>
    internal void Abandon(int requests)
    {
        InFlight -= requests;
        if (requests > 0) Array.Clear(_cohorts);
    }

    /// <summary>The nodes refused a request, since they have too many.</summary>
    public void Refused(TimeSpan began)
    {
        Ended(began, isAnswered: false);
        // One that began under a former limit says nothing about this one.
        if (StepOf(began) > _cutAt) Cut();
    }

    /// <summary>Adapts the limit. Call every 100 ms or more often.</summary>
    public void Tick(TimeSpan now)
    {
        if (StepOf(now) <= _now) return;
        _now = StepOf(now);
        var isUsed = InFlight > _limit / 2;
        if (MedianTime() > target)
        {
            // Few do not wait for each other but for something else: a disk, the network, a process that has just started.
            if (isUsed) Cut();
        }
        else if ((_now - _cutAt) * Step > target)
        {
            _limit = _limit < usual || isUsed ? Math.Min(max, _limit + (Rise * usual)) : Math.Max(usual, _limit * Fall);
            _proven = Math.Max(_proven, _limit);
        }
    }

    private void Cut()
    {
        _limit = Math.Max(least, _limit / 2);
        _proven = _limit;
        _cutAt = _now;
    }

    // The age of the oldest requests of which more than half are open. Those that began under a former limit say nothing about this one.
    private TimeSpan MedianTime()
    {
        var age = TimeSpan.Zero;
        var (open, ended) = (0, 0);
        for (var step = _now - 1; step > Math.Max(_cutAt, _now - _cohorts.Length); step--)
        {
            var cohort = CohortOf(step);
            if (cohort.Step != step) continue;
            open += cohort.Open;
            ended += cohort.Begun - cohort.Open;
            // A small cohort may have met one slow node by chance, so the requests since then must confirm it.
            if (cohort.Open * 2 > cohort.Begun && IsClearMajority(open, ended)) age = (_now - step) * Step;
        }
        return age;
    }

    // A count varies by chance, by about its square root.
    private static bool IsClearMajority(int count, int others) => count > others + (3 * Math.Sqrt(others));

    private static long StepOf(TimeSpan time) => time.Ticks / Step.Ticks;

    private ref Cohort CohortOf(long step) => ref _cohorts[step % _cohorts.Length];

    private struct Cohort
    {
        public long Step;
        public int Begun;
        public int Open;
    }
}
