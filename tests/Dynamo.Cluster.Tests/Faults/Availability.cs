using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>How far the store was always there for its clients.</summary>
/// <param name="Requests">All requests.</param>
/// <param name="Failed">Those without an answer, whether or not they took effect.</param>
/// <param name="LongestGap">The most seconds between two answers for one key while requests for it were made.</param>
internal sealed record Availability(int Requests, int Failed, double LongestGap)
{
    public double Share => Requests == 0 ? 0 : 1 - ((double)Failed / Requests);

    public override string ToString() => $"{Requests} requests, {Share:0.0000%} answered, no key without an answer for longer than {LongestGap:0.0} s";

    public static Availability Of(IReadOnlyCollection<Operation> history)
    {
        // A watch is no single request: it lasts until its consumer crashes.
        Operation[] requests = [.. history.Where(o => o.Verb != Verb.Watch)];
        return new(
            requests.Length, requests.Count(o => o.Ending is Ending.Unknown or Ending.NoEffect),
            requests.Where(o => !o.IsFinal).GroupBy(o => o.Key).Select(MaxGap).DefaultIfEmpty().Max());
    }

    public static Availability operator +(Availability a, Availability b) => new(a.Requests + b.Requests, a.Failed + b.Failed, Math.Max(a.LongestGap, b.LongestGap));

    // From the first request that fails to the next answer. Nobody waits while nobody asks, so failures a second apart are two gaps.
    private static double MaxGap(IEnumerable<Operation> history)
    {
        var (max, since, until) = (0d, 0d, double.NegativeInfinity);
        foreach (var operation in history.OrderBy(o => o.Start))
        {
            if (operation.Start > until + 1) since = operation.Start;
            if (operation.Ending is Ending.Ok or Ending.Denied)
            {
                max = Math.Max(max, operation.End - Math.Min(since, operation.Start));
                until = double.NegativeInfinity;
            }
            else
            {
                max = Math.Max(max, operation.End - since);
                until = Math.Max(until, operation.End);
            }
        }
        return max;
    }
}
